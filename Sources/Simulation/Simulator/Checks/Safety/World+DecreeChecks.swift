// SPDX-License-Identifier: Apache-2.0

import Election
import Paxos
import RecordFormat

extension World {
    func accepted(
        _ node: NodeID,
        _ ballot: Ballot,
        _ slot: Slot,
        _ id: DecreeID,
        in cluster: Int
    ) {
        let known = histories[cluster].highest
        if let wrong = histories[cluster].accepted(node, ballot, slot, id) {
            violate(wrong.property, wrong.detail)
        }
        guard histories[cluster].highest > known else { return }
        votersSpeakTheVersion(in: cluster)
        checkChange(in: cluster)
    }

    /// A decree that a host takes as decided was chosen, and its slot never holds another one.
    func chosenNeverChanges(_ decree: Decree, _ how: String, by host: Int) {
        guard let chosen = histories[cluster(of: decree)].chosen(decree.slot) else {
            return violate(
                "chosenNeverChanges",
                "slot \(decree.slot) was \(how) by \(hosts[host].node) and is not chosen"
            )
        }
        if chosen.id != decree.id {
            violate(
                "chosenNeverChanges",
                "slot \(decree.slot): \(GlobalHistory.text(decree)) was \(how) by "
                    + "\(hosts[host].node), chosen is \(GlobalHistory.text(chosen))"
            )
        }
    }

    /// A host publishes only what is on its disk.
    /// R5b, learned decrees.
    ///
    /// After a failed sync of the only whole copy, nothing is on disk. The page may then keep the
    /// decree that it showed before, but must be withdrawn once the process knows of the failure.
    func publishedNeverExceedsDecided(_ host: Int) {
        guard let decree = hosts[host].page.decree else { return }
        if hosts[host].memory == nil, hosts[host].hasFailed, let process = hosts[host].process,
            hosts[host].page.standing == .unsure || !process.hasHeardOfFailure,
            history.shown(hosts[host].node) == decree.slot
        {
            return
        }
        guard let held = hosts[host].memory?.record.decided, held.slot >= decree.slot else {
            return violate(
                "publishedNeverExceedsDecided",
                "\(hosts[host].node) publishes slot \(decree.slot) and holds "
                    + "\(hosts[host].record?.decided?.slot ?? 0)"
            )
        }
        chosenNeverChanges(decree, "published", by: host)
    }
}
