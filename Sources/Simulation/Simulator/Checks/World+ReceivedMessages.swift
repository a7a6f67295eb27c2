// SPDX-License-Identifier: Apache-2.0

import Election
import Paxos

// What a daemon can know from the messages that it has received. The checks work this out with code
// of their own, so that they can compare the replica's behaviour with it.

/// The highest slot that a node has reported as stored, and when its last report arrived.
struct SlotReport: Hashable {
    let slot: Slot
    let receivedAt: Instant
}

extension World {
    /// Notes whether a message comes from another cluster, and otherwise the grants, stored slots
    /// and signs of copies in it. Must be called just before the replica gets the message.
    func recordReceived(
        _ message: Message,
        by host: Int,
        from sender: NodeID,
        sessionStart: Instant
    ) {
        let isForeign = isForeign(message, to: host)
        foreignSender = isForeign ? sender : nil
        guard !isForeign, sender != hosts[host].node, let process = hosts[host].process else {
            return
        }
        if let index = process.knownRuns.firstIndex(where: { $0.node == sender }) {
            process.knownRuns[index].hear(
                sessionStart: sessionStart,
                distrustTime: plan.copyDistrustTime,
                at: localTime(on: host)
            )
        }
        if case .hello(let hello) = message.body {
            return recordHello(hello, from: sender, sessionStart: sessionStart, on: host, process)
        }
        guard !isKnownCopy(sender, to: host) else { return }
        switch message.body {
        case .refuse(let refusal) where refusal.reason == .copied:
            if mustBelieve(sender, on: host, message) { process.mustNotVote = true }
        case .ack(let ack):
            process.recordGrant(by: sender, until: ack.sentAt + ack.lease)
            process.recordReport(of: ack.durableSlot, by: sender, at: localTime(on: host))
        case .accepted(let reply):
            process.recordGrant(by: sender, until: reply.sentAt + reply.lease)
        case .canvassReply(let reply):
            process.recordReport(of: reply.durableSlot, by: sender, at: localTime(on: host))
        default: break
        }
    }

    /// A Hello can reveal that its sender has a copy, or that its receiver runs on an older image.
    private func recordHello(
        _ hello: Hello,
        from sender: NodeID,
        sessionStart: Instant,
        on host: Int,
        _ process: DaemonProcess
    ) {
        let time = localTime(on: host)
        if let index = process.knownRuns.firstIndex(where: { $0.node == sender }) {
            if process.knownRuns[index].meet(hello.run, sessionStart: sessionStart, at: time) {
                process.knownRuns[index].copiedUntil = time + plan.copyDistrustTime
                copyToReport = sender
            }
        } else {
            process.knownRuns.append(KnownRuns(node: sender, run: hello.run, at: time))
        }
        // If the sender has seen a later write of this node, the disk holds an older image (R23a).
        // However, only a member must be believed (R27, strangers).
        let seenWrite = hello.heard.first { $0.node == hosts[host].node }
        let newest = process.inspect { $0.voterState.newest }
        let isStranger = newest.map { $0.state.member(sender) == nil } ?? false
        if let seenWrite, seenWrite.number > process.syncedRecordID.number, !isStranger {
            process.mustNotVote = true
        }
    }

    /// Whether the host has recently met two copies of a node.
    func isKnownCopy(_ node: NodeID, to host: Int) -> Bool {
        guard let process = hosts[host].process,
            let known = process.knownRuns.first(where: { $0.node == node })
        else { return false }
        return localTime(on: host) < known.copiedUntil
    }

    /// Whether the host must stop voting when this sender tells it that it has a copy.
    ///
    /// A host must believe a founder until it has learned a decree, and afterwards a voter that has
    /// a decree too. This holds even before the sync, so neither the disk nor the page can tell.
    private func mustBelieve(_ sender: NodeID, on host: Int, _ message: Message) -> Bool {
        if let decree = hosts[host].process?.inspect({ $0.voterState.newest }) {
            return message.cluster != nil && decree.quorum.contains(sender)
        }
        guard case .bootstrap(let list)? = hosts[host].record?.origin else { return false }
        return list.entries.contains { $0.name == sender.name }
    }

    /// Whether the message names a cluster other than the host's. Such a cluster comes from a
    /// recovery, or from copied or restored disks that have chosen a second decree for slot 1.
    func isForeign(_ message: Message, to host: Int) -> Bool {
        guard let theirs = message.cluster else { return false }
        // A blank host belongs to a cluster as soon as it has learned a decree, even before the
        // sync.
        let ours = hosts[host].record?.cluster ?? hosts[host].process?.inspect { $0.learnedCluster }
        return ours != nil && ours != theirs
    }
}

extension DaemonProcess {
    fileprivate func recordGrant(by voter: NodeID, until end: Instant) {
        grantEnds[voter] = max(grantEnds[voter] ?? end, end)
    }

    fileprivate func recordReport(of slot: Slot, by voter: NodeID, at now: Instant) {
        slotReports[voter] = SlotReport(
            slot: max(slotReports[voter]?.slot ?? slot, slot),
            receivedAt: now
        )
    }
}
