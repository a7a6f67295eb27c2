// SPDX-License-Identifier: Apache-2.0

import CommandSupport
import Config
import Control
import ElectTypes
import Election
import Linux
import StateStore

extension HostSetup {
    /// The daemon of this host, with a timeout that begins now.
    private var daemon: LocalDaemon {
        LocalDaemon(at: configuration.socket, timeout: options.timeout ?? .seconds(30))
    }

    /// Starts the service if there is one, and waits until this host has its place in the cluster.
    /// Returns the last line for the operator.
    ///
    /// - Parameter members: the addresses at which this host asks to join.
    func startAndWait(asking members: [Endpoint] = []) throws(Failure) -> String {
        // Read the files again, because this command may have added Listen= and Address=.
        let written = (try? options.file.read()) ?? configuration
        written.warnOfDefaultRuntime()
        // Without files, the operator has just been told which variable to add.
        if usesFiles || !additions.contains(where: { $0.key == .listen }) {
            written.warnOfListenMismatch()
        }
        let stored = (try? written.hostState())?.member?.allAddresses ?? []
        let addresses = written.addresses + stored.compactMap { try? Endpoint("\($0)") }
        for port in ClosedPort.all(listeningOn: written.listen, reachedAt: addresses) {
            standardError("warning: \(port.message); \(port.remedy)")
        }
        let option: [String] = options.file.config.map { ["--config", $0] } ?? []
        if let service = Service(reading: options.file) {
            try service.systemctl("enable")
            // electd-switch reads `[Switch]` only when it starts.
            if state?.member == nil, !service.isMasked(.electdSwitch) {
                try service.systemctl("try-restart", [.electdSwitch])
            }
            // Restart a daemon that is no member yet: it may have the key of an earlier attempt.
            try service.systemctl(state?.member == nil ? "restart" : "start")
        } else if (try? daemon.status(orFromFiles: false)) == nil {
            return "\(name) is prepared: start \(command: "electd \(words: option)"), and then see "
                + "\(command: "electctl status \(words: option)")"
        }
        let daemon = daemon
        let wait = LocalDaemon.Wait(goal: "for the cluster", reportsChanges: true)
        return try daemon.poll(wait, every: .milliseconds(100)) {
            let status = try? daemon.status(orFromFiles: false)
            let state = try configuration.hostState()
            if let status, let state, status.answer.role != .unsure, state.member != nil,
                daemon.deadline <= .now() || status.isSettled(state)
            {
                for remark in status.remarks(state) { standardError(remark) }
                return .done(status.setupSummary)
            }
            let isKept: Bool = status?.keptByRecovery.contains(name) ?? false
            let reason = state?.nameConflictAdvice(isKept: isKept) ?? Self.reason(status, members)
            let check: String =
                "\(command: "electctl doctor \(words: option)") checks this host and its firewall"
            return .waiting(reason, advice: "electd keeps trying, and \(check)")
        }
    }

    private static func reason(_ status: Status?, _ members: [Endpoint]) -> String {
        guard let status else {
            return "electd does not answer; see \(command: "systemctl status electd")"
        }
        if status.answer.role != .unsure {
            return "the cluster has not given this host its role yet"
        }
        // electd may also wait for something on this host, such as a disk.
        guard status.clusterID.isEmpty, !members.isEmpty, status.prerequisite == nil else {
            return status.text
        }
        // A member does not reply to a wrong key, so this host cannot tell the causes apart.
        return """
            no member answers at \(members.text): a firewall may block that UDP port, electd may be \
            stopped or listen elsewhere (\(command: "electctl doctor") there tells), or the token is out of date \
            (\(command: "electctl token") on a member prints the current one)
            """
    }
}

extension HostState {
    /// The advice if a member with another identity has the name of this host.
    ///
    /// - Parameter isKept: whether a recovery has kept that member's place for this host.
    fileprivate func nameConflictAdvice(isKept: Bool) -> String? {
        guard member == nil, let cluster, let other = cluster.member(named: name) else {
            return nil
        }
        if isKept, cluster.settings.autoReplace, cluster.settings.admission == .open { return nil }
        if other.isUp {
            return "another \(name) still counts as up: wait if this host replaces it, otherwise "
                + "join with another --name"
        }
        return "the earlier \(name) keeps its place: if its disk is lost, run "
            + "\(command: "electctl replace \(name) --by \(name)") on another member"
    }
}

extension Status {
    /// Whether the count of voters will stay as it is: no promotion is due, and each voter that is
    /// up has been heard.
    fileprivate func isSettled(_ state: HostState) -> Bool {
        guard let cluster = state.cluster, cluster.slot == answer.decree else { return false }
        return !cluster.expectsPromotion
            && quorum.reachable >= members.count { $0.up && $0.role != .observer }
    }

    /// Why this host has no vote although it asked for one, and how to repair the cluster.
    fileprivate func remarks(_ state: HostState) -> [String] {
        let repairs = Diagnosis(of: self, at: .now()).problems.filter { $0.kind == .voterDown }.map(
            \.text
        )
        guard let limit = state.cluster?.settings.maxVoters, quorum.voters >= Int(limit),
            state.member?.wantsVote ?? false
        else { return repairs }
        return ["\(selfName) waits for a vote, because max-voters is \(limit)"] + repairs
    }

    /// The final message of the setup: this host's role, and how many hosts may fail.
    var setupSummary: String {
        let role = members.first { $0.name == selfName }?.role ?? .observer
        let place =
            "\(selfName) is \(role == .observer ? "an" : "a") \(role.rawValue) of \(cluster)"
        if ownEntryIfDown != nil {
            return "\(place), but counts as down; see \(command: "electctl status")"
        }
        if spare > 0 { return "\(place): \(spare) of \(quorum.voters) hosts may fail" }
        let advice =
            switch members.count {
            case 1: "failover needs 2 more hosts"
            case 2: "failover needs 1 more host"
            default: "see \(command: "electctl status")"
            }
        return "\(place): not fault-tolerant yet; \(advice)"
    }
}
