// SPDX-License-Identifier: Apache-2.0

import Election
import Paxos
import RecordFormat

// Each property is a function with its name. It is checked in true time, at the only moments at
// which it can break.

extension World {
    /// The disk has new contents, which may make a decree chosen.
    func checkRecord(_ host: Int) {
        guard let record = hosts[host].record else { return }
        if let proposal = record.accepted {
            let own = cluster(of: proposal.value)
            histories[own].record(proposal.value)
            accepted(
                record.node,
                proposal.ballot,
                proposal.value.slot,
                proposal.value.id,
                in: own
            )
        }
        if let decided = record.decided {
            chosenNeverChanges(decided, "recorded", by: host)
            let own = cluster(of: decided)
            histories[own].stored.set(decided.slot, of: record.node)
        }
        promisesSurvive(record)
    }

    /// Some events must not occur in a world without copied disks and foreign clusters.
    func checkEvent(_ host: Int, _ event: Event) {
        switch event {
        case .otherCluster where histories.count > 1: break
        // A founder that has heard nothing since may have been removed, or a recovery left it out.
        case .foundedBefore where plan.spares > 0 || histories.count > 1: break
        case .olderImage, .olderImageOf, .copied, .otherCluster, .chosenTwice, .contradiction,
            .listsDiffer,
            .foundedBefore:
            violate("noFalseAlarm", "\(hosts[host].node): \(event)")
        case .notBlank where !hasLostDisks:
            violate("noFalseAlarm", "\(hosts[host].node): \(event)")
        case .candidacy(let ballot): ballotsAreNew(ballot)
        case .superseded(let survivor): checkGivingWay(of: host, to: survivor)
        case .leads: checkLeader(host)
        case .answered(let id, let outcome): resultsAreTrue(id, outcome, on: host)
        case .removed:
            goesNotTooEarly(host)
            forgottenHostsStay(host)
        default: break
        }
    }

    /// A lease can begin only when a page is written.
    func checkPage(_ host: Int) {
        leasesNeverOverlap(host)
        oneLeaderPerEpoch(host)
        newestDecreeNamesTheLeader(host)
        observersNeverCount(host)
        copiesGiveNoLease(host)
        publishedNeverExceedsDecided(host)
        epochsNeverGoBack(host)
        epochsNeverGoBackOnAHost(host)
        tokensAreNeverShared(host)
    }
}
