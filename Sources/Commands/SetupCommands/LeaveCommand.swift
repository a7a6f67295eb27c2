// SPDX-License-Identifier: Apache-2.0

package import ArgumentParser
import CommandSupport
import Config
import Control
import ElectClient
import ElectTypes
import Election
import Linux
import StateStore

/// `electctl leave` removes this host from its cluster, and sets its files aside.
package struct LeaveCommand: ParsableCommand {
    package static let configuration = CommandConfiguration(
        commandName: "leave",
        abstract: "Take this host out of its cluster: undo 'create' or 'join'.",
        discussion: """
            It removes this host from the members, stops electd, and renames the state, the cluster key \
            and the configuration that those commands wrote. It deletes nothing.
            """
    )

    @Flag(help: "Leave even if every other voter is needed, or no leader answers. Asks first.")
    var force = false
    @Flag(help: "Do not ask.") var yes = false
    @OptionGroup var timeoutOption: TimeoutOption
    @OptionGroup var file: ConfigurationOption

    package init() {}

    package func run() throws {
        let files = try SetupFiles(path: file.path())
        // A cloned host must not remove its member, because that would remove the original host.
        let isOut = files.tombstone != nil || files.cloneError != nil
        let state = isOut ? nil : try files.configuration.hostState()
        var isRemoved = state?.isRemoved ?? false
        // Whether the cluster may still list this host, as it can after `recover --keep`.
        var mayStillBeListed = files.tombstone?.survivor != nil && files.cloneError == nil
        // A host that has lost its state is also still listed, under its old identity.
        if !isOut, !isRemoved, state?.member == nil, files.hasLostRecord(beside: state) {
            mayStillBeListed = true
        }
        let name =
            (try? files.configuration.hostState(evenIfRemoved: true))?.name
            ?? files.configuration.nodeName
        let service = Service(reading: file)
        if let state, state.member != nil, let cluster = state.cluster {
            if cluster.members.count > 1 {
                isRemoved = try remove(state, in: files.configuration)
                mayStillBeListed = !isRemoved && !state.isOnlyVoter
            } else if service != nil, files.isInUse, !yes {
                try ask(
                    "\(state.name) is the only member, so its cluster ends.",
                    "leave"
                )
            }
        }
        var advice = ""
        if mayStillBeListed {
            // A clone with the original's machine ID cannot tell that it is one.
            advice =
                "; if the others still list it, run \(command: "electctl remove \(name)") on a member, unless "
                + "this machine was cloned and the other copy should remain \(name)"
        }
        if isRemoved { try waitForExit(files) }
        try files.stop(service)
        try service?.systemctl("disable")
        // Stop the helpers of a named instance. Those of the default instance stay while it has units.
        if Instance.current != .default { try service?.systemctl("stop", Service.helpers) }
        // A removed host exits with a status that systemd lists as a failure.
        if service != nil {
            _ = HostProbe.program("systemctl", "reset-failed", Instance.current.unit(.daemon))
        }
        let hasChanged = try files.setAside()
        standardError(
            hasChanged
                ? "now \(Instance.absence)\(advice)" : "\(Instance.absence); no file was changed"
        )
    }

    /// Asks the cluster to remove this host. Returns false if that was impossible, but `--force`
    /// allows the host to leave anyway.
    private func remove(_ state: HostState, in configuration: Configuration) throws(Failure) -> Bool
    {
        let socket = configuration.socket
        let alone = "\(state.name) is the only voter, so its cluster ends without it"
        if force, !yes {
            let risk = state.isOnlyVoter ? "\(alone)." : riskOfRemoval(of: state.name, at: socket)
            try ask(risk, "--force")
        }
        if state.isOnlyVoter {
            if force { return false }
            throw Failure(.refused, "\(alone): make another member a voter first, or use --force")
        }
        do throws(ClientError) {
            try timeoutOption.daemon(at: socket).make(.removeMember(name: state.name), force: force)
            return true
        } catch {
            // The daemon exits when it learns of its removal, perhaps before it has replied.
            if (try? configuration.hostState(evenIfRemoved: true))?.isRemoved ?? false {
                return true
            }
            let failure = Failure(changing: error)
            // Never override the cluster's refusal, even with --force: the others would lose their
            // quorum or the job if this host left.
            guard [.unknown, .unreachable].contains(error.exitCode) else { throw failure }
            if force { return false }
            throw Failure(
                error.exitCode,
                "cannot remove \(state.name): \(failure.message); to leave without the cluster, use --force"
            )
        }
    }

    /// Waits for electd to exit, which it does once a majority of the remaining voters has stored
    /// its removal (R22, leaving).
    private func waitForExit(_ files: SetupFiles) throws(Failure) {
        let limit = timeoutOption.timeout ?? .seconds(30)
        let daemon = LocalDaemon(at: files.configuration.socket, timeout: limit)
        try daemon.poll(.init(goal: "for electd to exit"), every: .milliseconds(100)) {
            guard files.isInUse else { return .done(()) }
            return .waiting(
                "this host is removed, but too few voters know that yet",
                advice: "start them, or stop electd here, and repeat this command"
            )
        }
    }
}
