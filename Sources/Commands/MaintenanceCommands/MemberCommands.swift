// SPDX-License-Identifier: Apache-2.0

package import ArgumentParser
import CommandSupport
import Control
import ElectClient
import ElectTypes
import Linux

/// `electctl add` approves a host before it joins.
package struct AddCommand: ParsableCommand {
    package static let configuration = CommandConfiguration(
        commandName: "add",
        abstract: "Allow a host with this name to join.",
        discussion: """
            Required with admission=approve; otherwise it only sets the role in advance. This command \
            only reserves the name: run 'electctl join' on the host afterwards.
            """
    )

    @Argument(help: "The name of the host.") var name: String
    @Option(
        help: ArgumentHelp(
            "The role: voter, observer or witness. Default: voter.",
            valueName: "role"
        ),
        completion: .list(MemberRole.allCases.map(\.rawValue)),
        transform: memberRole
    )
    var role: MemberRole = .voter
    @OptionGroup var options: ChangeOptions

    package init() {}

    package func run() throws {
        try options.make(
            .addMember(name: name, role: role),
            done: "\(name) may join as \(role.rawValue)"
        )
        // An IP address is a valid name, so it cannot be refused.
        if SocketAddress(numericHost: name, port: 0) != nil {
            standardError(
                "electctl: warning: \(name) was taken as a name, and no host was contacted; to add a host, "
                    + "run \(command: "electctl join") on it, and to undo this, run \(command: "electctl remove \(name)")"
            )
        }
    }
}

private let lockOfRemovedMember: String =
    "A member that holds a lock is removed only with --force, which frees the lock even if its "
    + "work is still running."

/// `electctl remove` ends a membership from any other host, for example that of a dead one.
package struct RemoveCommand: ParsableCommand {
    package static let configuration = CommandConfiguration(
        commandName: "remove",
        abstract: "Remove a member, or a host that was added and has not joined.",
        discussion: """
            The same decree gives its vote to a member that waits, and names a successor if it leads. \
            electd on the removed host exits with status 77. An ephemeral member that does not run now \
            joins again at its next start. \(lockOfRemovedMember)
            """
    )

    @Argument(help: "The name of the member.", completion: memberCompletion()) var name: String
    @OptionGroup var risk: ForceOptions
    @OptionGroup var options: ChangeOptions

    package init() {}

    package func run() throws {
        try risk.confirm(riskOfRemoval(of: name, at: options.socket.path))
        try options.make(
            .removeMember(name: name),
            force: risk.force,
            done: "\(name) is removed"
        )
    }
}

/// `electctl replace` moves a vote to another member, or readmits a reinstalled host.
package struct ReplaceCommand: ParsableCommand {
    package static let configuration = CommandConfiguration(
        commandName: "replace",
        abstract: "Replace one member by another, in a single step.",
        discussion: """
            The new member gets the role and the priority of the old one, which is removed. \
            \(lockOfRemovedMember)
            """
    )

    @Argument(help: "The member to remove.", completion: memberCompletion())
    var name: String
    @Option(
        help: ArgumentHelp("The member that takes its place.", valueName: "name"),
        completion: memberCompletion()
    )
    var by: String
    @OptionGroup var risk: ForceOptions
    @OptionGroup var options: ChangeOptions

    package init() {}

    package func run() throws {
        // A reinstalled host inherits the locks of its former identity.
        try risk.confirm(
            by == name
                ? riskOfVoters("Replacing \(name)")
                : riskOfRemoval(of: name, at: options.socket.path)
        )
        try options.make(
            .replaceMember(name: name, by: by),
            force: risk.force,
            done: "\(by) has replaced the former member \(name)"
        )
    }
}

/// `electctl drain` keeps the job away from a member, which continues to vote.
package struct DrainCommand: ParsableCommand {
    package static let configuration = CommandConfiguration(
        commandName: "drain",
        abstract: "Prevent a member from leading, for example before maintenance.",
        discussion: """
            If the member leads, it hands over. A drained member still votes, so run 'electctl \
            ok-to-stop' before you stop it.
            """
    )

    @Argument(
        help: "The name of the member. Default: this host.",
        completion: memberCompletion()
    )
    package var name: String?
    @OptionGroup var risk: ForceOptions
    @OptionGroup var options: ChangeOptions

    package init() {}

    package func run() throws {
        let member = name ?? "this host"
        try risk.confirm(
            "After this only one member may be able to lead. If it fails, no host can undrain "
                + "\(member)."
        )
        do throws(Failure) {
            try options.make(.drain(name: name), force: risk.force, done: "\(member) is drained")
        } catch {
            guard error.status == .refused, isOneOfTwoCandidates else { throw error }
            throw Failure(
                error.status,
                "\(error.message). For maintenance without a drain, run \(command: "electctl ok-to-stop --wait") "
                    + "on \(member), and then \(command: "electctl transfer --wait") if it leads"
            )
        }
        if !options.quiet, let reason = reasonNotToStop() {
            standardError("electctl: warning: do not stop \(member) yet: \(reason)")
        }
    }

    /// Whether only one other member may lead, as with two servers and a witness.
    private var isOneOfTwoCandidates: Bool {
        guard let status = try? options.socket.daemon.briefly.status() else { return false }
        let candidates = status.members.filter(\.mayLead).map(\.name)
        return candidates.count == 2 && candidates.contains(name ?? status.selfName)
    }

    private func reasonNotToStop() -> String? {
        do throws(ClientError) {
            let survey = try MaintenanceCheck(asking: options.socket.daemon)
            let verdict = survey.mayStop(name ?? survey.status.selfName)
            if case .yes = verdict { return nil }
            return verdict.reason
        } catch {
            return error.description
        }
    }
}

/// `electctl undrain` undoes `drain`.
package struct UndrainCommand: ParsableCommand {
    package static let configuration = CommandConfiguration(
        commandName: "undrain",
        abstract: "Allow a drained member to lead again."
    )

    @Argument(
        help: "The name of the member. Default: this host.",
        completion: memberCompletion()
    )
    var name: String?
    @OptionGroup var options: ChangeOptions

    package init() {}

    package func run() throws {
        let done = "\(name ?? "this host") may lead again"
        try options.make(.undrain(name: name), done: done)
    }
}

/// `electctl pause` suspends failover, so that planned work on the network moves nothing.
package struct PauseCommand: ParsableCommand {
    package static let configuration = CommandConfiguration(
        commandName: "pause",
        abstract: "Turn automatic failover off for a while.",
        discussion: """
            If the leader fails meanwhile, there is no leader until it is back, the time is over, or \
            you run 'electctl resume'. \
            Commands still change the leader: transfer, drain, and a stop of electd.
            """
    )

    @Option(
        name: .customLong("for"),
        help: ArgumentHelp("How long, at most a day.", valueName: "time"),
        transform: timeSpan
    )
    var duration: TimeSpan?
    @Argument(help: "The same as --for.", transform: timeSpan) var time: TimeSpan?
    @OptionGroup var options: ChangeOptions

    package init() {}

    package func run() throws {
        guard duration == nil || time == nil, let duration = duration ?? time else {
            throw Failure(
                .usage,
                "say once how long the pause lasts, as in \(command: "electctl pause 10min")"
            )
        }
        let milliseconds = UInt64(clamping: duration.wholeMilliseconds)
        let done = "automatic changes of the leader are paused for \(duration.exactText)"
        try options.make(.pause(milliseconds: milliseconds), done: done)
    }
}

/// `electctl resume` ends a pause early.
package struct ResumeCommand: ParsableCommand {
    package static let configuration = CommandConfiguration(
        commandName: "resume",
        abstract: "End a pause.",
        discussion: """
            If the leader has failed, run it on a host that may lead. The voters then elect that host.
            """
    )

    @OptionGroup var options: ChangeOptions

    package init() {}

    package func run() throws {
        try options.make(.resume, done: "the pause is over")
    }
}

@Sendable private func memberRole(_ text: String) throws -> MemberRole {
    guard let role = MemberRole(rawValue: text) else {
        throw ValidationError("'\(text)' is not a role: write voter, observer or witness")
    }
    return role
}
