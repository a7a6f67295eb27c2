// SPDX-License-Identifier: Apache-2.0

import Election
import Paxos

// The guarantees that every story checks, and the claims that a scenario adds. A violation is logged in
// capitals, so that it stands out in the recorded lines of a story.

extension Stage {
    /// Must be called when a host's page says that it leads. No other host may lead or run the job then.
    func checkLease(of leader: Host) {
        let others = hosts.filter { $0 !== leader }
        for other in others where other.leads(now) {
            report(.twoLeaders, "TWO LEASES: \(leader.label) and \(other.label)")
        }
        for other in others where other.programsRunUntil > other.clock(now) {
            report(
                .twoJobs,
                "TWO JOBS: \(leader.label) leads while the programs of \(other.label) may run"
            )
        }
    }

    /// Each slot has one decree, and each epoch one leader.
    func check(_ event: Event, on host: Host) {
        switch event {
        case .decided(let decree):
            if let earlier = decrees.updateValue(decree, forKey: decree.slot), earlier != decree {
                report(.twoDecrees, "TWO DECREES in slot \(decree.slot)")
            }
        case .leads(let epoch):
            if let earlier = leadersByEpoch.updateValue(host.member.id, forKey: epoch),
                earlier != host.member.id
            {
                report(.twoLeaders, "TWO LEADERS of epoch \(epoch)")
            }
        default: break
        }
    }

    private func report(_ violation: Violation, _ text: String) {
        violations.insert(violation)
        log(text)
    }
}
