// SPDX-License-Identifier: Apache-2.0

import Election
import Paxos

// Hosts must notice copied disks and older images (R23, copies and old images).

extension World {
    /// A host that meets two running copies of a node reports an event, and sends a refusal to that
    /// node, so that the copy which it has just heard stops voting.
    func copiesAreNoticed(by host: Int, _ effects: Effects) {
        guard let copy = copyToReport.take() else { return }
        // A halted host sends nothing.
        guard let process = hosts[host].process, !process.mustNotVote, !process.replica.isHalted
        else {
            return
        }
        let tellsCopy = effects.messages.contains { envelope in
            guard envelope.to == copy, case .refuse(let refusal) = envelope.message.body else {
                return false
            }
            return refusal.reason == .copied
        }
        if tellsCopy, effects.events.contains(.copied(copy)) { return }
        violate(
            .copiesAreNoticed,
            "\(hosts[host].node) hears two copies of \(copy) and does not report it"
        )
    }

    /// No host warns of copies, contradictions or foreign clusters in a world that has none.
    func noFalseAlarm(_ event: Event, on host: Int) {
        let isFalseAlarm: Bool =
            switch event {
            case .olderImage, .olderImageOf, .copied, .chosenTwice, .listsDiffer: true
            case .contradiction(let sender, _): sender != stranger?.id
            case .otherCluster: !hasSeveralClusters
            // A founder that has been out of touch may have been removed, or left out by a
            // recovery.
            case .foundedBefore: plan.spareCount == 0 && !hasSeveralClusters
            case .notBlank: !hasNewIdentities
            default: false
            }
        if isFalseAlarm { violate(.noFalseAlarm, "\(hosts[host].node): \(event)") }
    }

    /// A host that has met two running copies votes for neither.
    func copiesAreNotCounted(by host: Int, _ transcript: Effects) {
        for envelope in transcript.messages {
            switch envelope.message.body {
            case .promise, .accepted, .ack:
                guard isKnownCopy(envelope.to, to: host) else { continue }
                violate(.copiesAreNotCounted, "\(hosts[host].node) says \(envelope.message)")
            default: break
            }
        }
    }

    /// A host that has met two running copies counts the grants of neither towards its own lease.
    func checkCopiesGiveNoLease(to host: Int) {
        guard hasCopiedDisks, leadsWithoutGrants(host) else { return }
        violate(.copiesAreNotCounted, "\(hosts[host].node) leads by the grants of copies")
    }

    /// A host stops voting once it is *told*: a peer reports its copy, or a later write that its
    /// disk lacks. That includes messages that were already waiting for the disk.
    func toldHostsVoteNoMore(_ host: Int, sending message: Message) {
        guard hosts[host].process?.mustNotVote == true, message.body.takesPartInVoting else {
            return
        }
        violate(
            .toldHostsVoteNoMore,
            "\(hosts[host].node) was told to stop voting and sends \(message)"
        )
    }

    /// A host that must stop voting also withdraws its lease page, which then says `unsure`.
    func checkToldHostHasWithdrawn(_ host: Int) {
        let standing = hosts[host].page.standing
        guard hosts[host].process?.mustNotVote == true, standing != .unsure else { return }
        violate(
            .toldHostsVoteNoMore,
            "\(hosts[host].node) was told to stop voting and shows \(standing)"
        )
    }
}
