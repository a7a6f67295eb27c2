// SPDX-License-Identifier: Apache-2.0

import Election
import Paxos

// The guarantees of safety that every story checks. A violation is logged in capitals, so that it stands
// out in the recorded lines of a story.

extension Stage {
    /// Checks that no other host leads, or has programs that may still run. Call this whenever a
    /// host publishes a page that says that it leads.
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

    /// Checks that each slot has only one decree, and each epoch only one leader.
    func check(_ event: Event, on host: Host) {
        switch event {
        case .decided(let decree):
            let earlier = decrees.updateValue(decree, forKey: decree.slot)
            if let earlier, earlier != decree {
                report(.twoDecrees, "TWO DECREES in slot \(decree.slot)")
            }
        case .leads(let epoch):
            let earlier = leadersByEpoch.updateValue(host.member.id, forKey: epoch)
            if let earlier, earlier != host.member.id {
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
