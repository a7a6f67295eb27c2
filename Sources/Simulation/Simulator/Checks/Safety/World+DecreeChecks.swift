// SPDX-License-Identifier: Apache-2.0

import Election
import Paxos

// The agreement property of Paxos: a host regards a decree as decided only if it is the one that
// was chosen for its slot.

extension World {
    /// How a host has shown that it regards a decree as decided.
    enum DecisionEvidence: String { case recorded, sent, published }

    /// Adds a vote to the history, and checks the decree if the vote makes it chosen.
    func recordVote(of node: NodeID, for id: DecreeID, slot: Slot, ballot: Ballot, in cluster: Int)
    {
        let previousSlot = histories[cluster].highestSlot
        let finding = histories[cluster].recordVote(of: node, for: id, slot: slot, ballot: ballot)
        if let finding { violate(finding.property, finding.detail) }
        if histories[cluster].highestSlot > previousSlot { checkNewestDecree(in: cluster) }
    }

    /// A decree that a host regards as decided was chosen, and its slot never holds another one.
    func chosenNeverChanges(_ decree: Decree, seenAs evidence: DecisionEvidence, on host: Int) {
        let node = hosts[host].node
        guard let chosen = histories[clusterIndex(of: decree)].chosen(decree.slot) else {
            return violate(
                .chosenNeverChanges,
                "slot \(decree.slot) was \(evidence) by \(node) and is not chosen"
            )
        }
        guard chosen.id != decree.id else { return }
        violate(
            .chosenNeverChanges,
            "slot \(decree.slot): \(decree.synopsis) was \(evidence) by \(node), "
                + "chosen is \(chosen.synopsis)"
        )
    }

    /// Checks what a message says about decrees. It also notes a proposal, and the sender's newest
    /// slot, which every message shows.
    func checkSentDecrees(in message: Message, by host: Int, in cluster: Int) {
        switch message.body {
        case .accept(let request): histories[cluster].recordProposal(request.accept.value)
        case .decided(let decree): chosenNeverChanges(decree, seenAs: .sent, on: host)
        default: break
        }
        if message.slot > histories[cluster].highestSlot {
            violate(.chosenNeverChanges, "\(hosts[host].node) shows slot \(message.slot)")
        }
        recordAnnouncement(of: message.slot, in: cluster)
    }

    /// A host publishes only what is on its disk (R5b, learned decrees).
    func publishedNeverExceedsDecided(on host: Int) {
        guard let decree = hosts[host].page.decree, !keepsPageAfterFailedSync(host) else { return }
        let storedSlot = hosts[host].recordBox?.record.decided?.slot ?? 0
        guard storedSlot >= decree.slot else {
            return violate(
                .publishedNeverExceedsDecided,
                "\(hosts[host].node) publishes slot \(decree.slot) and holds \(storedSlot)"
            )
        }
        chosenNeverChanges(decree, seenAs: .published, on: host)
    }

    /// Whether the page may show a decree although nothing is on disk, which happens after a failed
    /// sync of the record's only intact copy. The page may then keep the decree that it showed
    /// before, but must be withdrawn once the daemon knows of the failure.
    private func keepsPageAfterFailedSync(_ host: Int) -> Bool {
        guard hosts[host].recordBox == nil, hosts[host].hasFailedSync,
            let process = hosts[host].process
        else { return false }
        let page = hosts[host].page
        return (page.standing == .unsure || !process.knowsOfFailedSync)
            && history.publications[hosts[host].node]?.slot == page.slot
    }
}
