// SPDX-License-Identifier: Apache-2.0

import Election
import Paxos

// Hosts must notice copied disks and older images (R23, copies and old images).

extension World {
    func recordReceived(
        _ host: Int,
        _ process: Process,
        _ message: Message,
        from node: NodeID,
        _ session: Instant
    ) {
        switch message.body {
        // The replica ignores other clusters.
        case .hello where mustRefuse != nil: break
        case .hello(let hello):
            if meet(process, hello, of: node, session, at: local(host)) { mustNotice = node }
            let told = hello.heard.first { $0.node == hosts[host].node }
            if let told, told.number > process.stored.number { process.mustNotVote = true }
        case .refuse(let refusal) where refusal.reason == .copied:
            if isElector(node, of: host, message), counts(node, to: host) {
                process.mustNotVote = true
            }
        case .ack(let ack):
            guard counts(node, to: host) else { return }
            recordGrant(process, until: ack.sentAt + ack.lease, by: node)
            recordReport(host, process, of: ack.durableSlot, by: node)
        case .accepted(let reply):
            guard counts(node, to: host) else { return }
            recordGrant(process, until: reply.sentAt + reply.lease, by: node)
        case .canvassReply(let reply):
            guard counts(node, to: host) else { return }
            recordReport(host, process, of: reply.durableSlot, by: node)
        default: break
        }
    }

    /// The replica ignores refusals, except of voters and, before the first decree, of founders. It
    /// may already have learned a newer decree than the one on its page.
    private func isElector(_ node: NodeID, of host: Int, _ message: Message) -> Bool {
        if let decree = hosts[host].page.decree ?? hosts[host].record?.decided {
            let newer = histories[cluster(of: decree)].chosen.filter { $0.slot > decree.slot }
            return message.cluster != nil
                && ([decree] + newer).allSatisfy { $0.quorum.voters.contains(node) }
        }
        guard case .bootstrap(let list)? = hosts[host].record?.origin else { return false }
        return list.entries.contains { $0.name == node.name }
    }

    /// Whether the replica counts the next message of this node.
    private func counts(_ node: NodeID, to host: Int) -> Bool {
        mustRefuse == nil && !isKnownCopy(node, to: host)
    }

    private func recordGrant(_ process: Process, until end: Instant, by node: NodeID) {
        process.grants.change(node, from: end) { $0 = max($0, end) }
    }

    /// Whether the host has recently heard two copies of a node.
    private func isKnownCopy(_ node: NodeID, to host: Int) -> Bool {
        guard let process = hosts[host].process, !process.met.isEmpty,
            let known = process.met.first(where: { $0.node == node })
        else { return false }
        return local(host) < known.copiedUntil
    }

    /// Whether this Hello comes from a run that another one had replaced before the handshake
    /// (R23b).
    private func meet(
        _ process: Process,
        _ hello: Hello,
        of node: NodeID,
        _ session: Instant,
        at now: Instant
    ) -> Bool {
        guard let index = process.met.firstIndex(where: { $0.node == node }) else {
            process.met.append(KnownRuns(node: node, run: hello.run, since: now))
            return false
        }
        let known = process.met[index]
        guard known.run != hello.run, session > known.since else { return false }
        let isBack = known.replaced.contains(hello.run)
        if isBack {
            let quiet = max(plan.settings.lease * 2, .milliseconds(1000))
            process.met[index].copiedUntil = now + quiet
        }
        process.met[index].replaced.removeAll { $0 == hello.run }
        process.met[index].replaced.append(known.run)
        // As many as the replica remembers.
        if process.met[index].replaced.count > 8 { process.met[index].replaced.removeFirst() }
        process.met[index].run = hello.run
        process.met[index].since = now
        return isBack
    }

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

    /// Whether messages of the host reach the other one, and both belong to the same cluster.
    private func isMet(_ other: Host, by host: Int) -> Bool {
        (other.move == 0 || knows(host, other.index))
            && cluster(of: other.index) == cluster(of: host)
    }

    private func isWell(_ host: Host) -> Bool {
        host.process.map { $0.isStarted && !$0.mustNotVote } ?? false
    }
}

/// The runs of another node that this process has heard.
struct KnownRuns {
    let node: NodeID
    /// The present one, and when it was first heard.
    var run: UInt64
    var since: Instant
    /// The replaced ones, the oldest first.
    var replaced: [UInt64] = []
    /// Until when this process counts neither copy.
    var copiedUntil = Instant.zero
}

/// The properties that still hold after a disk was copied or an older image was restored.
///
/// A node may then contradict itself, so no majority proves anything. Alarms are true, and there
/// need not be a leader, because a copy that was told votes no longer. But hosts must notice the
/// copies (R23), and each host must agree with its own disk.
enum CopyChecks {
    private static let asked: Set = [
        // Detection.
        "copiesAreNoticed", "copiesAreNotCounted", "toldHostsVoteNoMore", "livingCopiesAreFound",
        // Messages that arrive are those that were sent.
        "whatIsSentIsRead", "whatIsCutShortIsRefused", "nothingIsHeardTwice",
        "onlyWhatWasSentIsHeard", "otherClustersGetNoWord",
        // One host and its disk.
        "recordsAreReadable", "durableThenSent", "failedHostsVoteNoMore", "watchHasNoGap",
    ]

    static func asks(_ property: String) -> Bool { asked.contains(property) }
}
