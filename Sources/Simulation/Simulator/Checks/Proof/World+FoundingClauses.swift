// SPDX-License-Identifier: Apache-2.0

import Election
import Paxos

// The clauses of `Tests/Formal/Proof/invariant.py` that concern the first decree. The fourth one,
// `listed_hosts_remember`, is an assumption, which the fault `initAgain` keeps.

extension World {
    /// The decree on a disk is never replaced by an older one, or by none (R5, learned decrees).
    func decreesStay(in record: Record) {
        let slot = record.decided?.slot ?? 0
        let stored = histories[clusterIndex(of: record.decided)].storedSlots[record.node] ?? 0
        guard slot < stored else { return }
        violate(.decreesStay, "\(record.node) had slot \(stored) on disk, and now has \(slot)")
    }

    /// A founder promises only a ballot whose Prepare has named its identity (R10, founding).
    func answersWereAsked(_ promise: Promise<Decree>, of founder: NodeID) {
        guard promise.slot == 1, history.foundersByBallot[promise.ballot]?.contains(founder) != true
        else { return }
        violate(.answersWereAsked, "\(founder) promises \(promise.ballot), which has not asked it")
    }

    /// A ballot that leaves out a steady founder waits forever for some promise, so it never proposes
    /// a first decree (R10, founding).
    func lateFoundersWait(_ accept: Accept<Decree>) {
        guard accept.slot == 1 else { return }
        let asked = history.foundersByBallot[accept.ballot] ?? []
        let leftOut = (history.steadyFounders ?? firstIdentities).filter { !asked.contains($0) }
        guard !leftOut.isEmpty else { return }
        violate(.lateFoundersWait, "\(accept.ballot) proposes a first decree without \(leftOut)")
    }

    /// Fixes the steady founders when the first listed host stores a decree.
    func recordSteadyFounders(storedOn host: Int) {
        guard host < plan.founderCount, history.steadyFounders == nil else { return }
        history.steadyFounders = firstIdentities
    }

    private var firstIdentities: [NodeID] {
        listedHosts.filter { $0.incarnation == 0 }.map(\.node)
    }
}
