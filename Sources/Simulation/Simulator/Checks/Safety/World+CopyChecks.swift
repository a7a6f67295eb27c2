// SPDX-License-Identifier: Apache-2.0

import Election
import Paxos

extension World {
    /// R23b: a host that hears two running copies reports an event, and tells the copy that it hears.
    func copiesAreNoticed(_ host: Int, _ effects: Effects) {
        guard let node = mustNotice else { return }
        mustNotice = nil
        // A halted host sends nothing.
        guard let process = hosts[host].process, !process.mustNotVote, !process.replica.isHalted
        else {
            return
        }
        let isTold = effects.messages.contains {
            guard $0.to == node, case .refuse(let refusal) = $0.message.body else { return false }
            return refusal.reason == .copied
        }
        if !isTold || !effects.events.contains(.copied(node)) {
            violate(
                "copiesAreNoticed",
                "\(hosts[host].node) hears two copies of \(node) and does not report it"
            )
        }
    }

    /// A host that hears two running copies votes for neither.
    func copiesAreNotCounted(_ host: Int, _ said: Effects) {
        for envelope in said.messages {
            switch envelope.message.body {
            case .promise, .accepted, .ack:
                guard isKnownCopy(envelope.to, to: host) else { continue }
                violate("copiesAreNotCounted", "\(hosts[host].node) says \(envelope.message)")
            default: break
            }
        }
    }

    func copiesGiveNoLease(_ host: Int) {
        guard hasCopies, !restsOnGrants(host) else { return }
        violate("copiesAreNotCounted", "\(hosts[host].node) leads by the grants of copies")
    }

    /// A host that learns of a copy or of later writes stops voting.
    /// R23, also for messages that wait for the disk.
    func toldHostsVoteNoMore(_ host: Int, _ message: Message) {
        guard hosts[host].process?.mustNotVote ?? false else { return }
        switch message.body {
        case .promise, .accepted, .ack, .prepare, .accept, .heartbeat:
            violate(
                "toldHostsVoteNoMore",
                "\(hosts[host].node) was told to stop voting and sends \(message)"
            )
        default: break
        }
    }

    func toldHostsLetGo(_ host: Int) {
        guard hosts[host].process?.mustNotVote ?? false else { return }
        if hosts[host].page.standing != .unsure {
            violate(
                "toldHostsVoteNoMore",
                "\(hosts[host].node) was told to stop voting and shows \(hosts[host].page.standing)"
            )
        }
    }

    /// R23 promises only that a peer that hears both copies notices them, and a copy may ask in
    /// vain forever. So this is checked only if both copies may become candidates, and all voters
    /// that they ask are up.
    func livingCopiesAreFound() {
        for copy in plan.members..<plan.hosts where hosts[copy].stateOwner != copy {
            let original = hosts[copy].stateOwner
            guard hosts[original].node == hosts[copy].node, asksAround(original),
                asksAround(copy)
            else { continue }
            violate(
                "livingCopiesAreFound",
                "n\(original + 1) and its copy both vote; \(activities)"
            )
        }
    }

    /// Whether the host may become a candidate and all voters of its decree would answer.
    private func asksAround(_ host: Int) -> Bool {
        let node = hosts[host].node
        guard isWell(hosts[host]), let decree = hosts[host].memory?.record.decided,
            decree.state.member(node)?.mayLead ?? false
        else { return false }
        let others = decree.quorum.voters.filter { $0 != node }
        return !others.isEmpty
            && others.allSatisfy { voter in
                let bearers = hosts.filter { $0.node == voter }
                return bearers.count == 1
                    && bearers.allSatisfy {
                        isWell($0) && $0.stateOwner == $0.index && isMet($0, by: host)
                    }
            }
    }

    private func isWell(_ host: Host) -> Bool {
        host.process.map { $0.isStarted && !$0.mustNotVote } ?? false
    }
}

extension Host {
    mutating func copyState(_ other: Host) {
        node = other.node
        incarnation = other.incarnation
        stateOwner = other.stateOwner
        member = other.member
        drive = other.drive
        record = other.record
        drive.sync()
        stored = RecordID(0)
    }
}
