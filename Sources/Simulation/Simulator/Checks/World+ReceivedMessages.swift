// SPDX-License-Identifier: Apache-2.0

import ElectTypes
import Election
import Paxos
import RecordFormat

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
    func isKnownCopy(_ node: NodeID, to host: Int) -> Bool {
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

extension World {
    /// Whether the message names another cluster. Besides a recovery, copied or restored disks can
    /// create one, by choosing a second decree for slot 1.
    func isForeign(_ message: Message, to host: Int) -> Bool {
        guard let theirs = message.cluster else { return false }
        // A blank host belongs to a cluster as soon as it has learned a decree, before the sync.
        let own = hosts[host].record?.cluster ?? hosts[host].process?.inspect { $0.learnedCluster }
        return own != nil && own != theirs
    }

    func recordReport(_ host: Int, _ process: Process, of slot: Slot, by node: NodeID) {
        let now = local(host)
        process.reports.change(node, from: Report(slot: slot, at: now)) { report in
            report.slot = max(report.slot, slot)
            report.at = now
        }
    }
}
