// SPDX-License-Identifier: Apache-2.0

import ElectTypes
import Election
import Paxos
import RecordFormat
import Session
import Wire

extension World {
    /// The Accept and the decree have reached every host, and have crowded out no heartbeat.
    func decreesPassNarrowLinks() {
        guard let trial = decreeTrial, let newest = history.newest else { return }
        if newest.slot == trial.decree.slot || !agree {
            violate("decreesPassNarrowLinks", "a decree has not reached all hosts; " + activities)
        } else if newest.epoch != trial.decree.epoch || jobsEnded != trial.jobsEnded {
            violate("decreesPassNarrowLinks", "a decree has ended the job")
        }
    }

    mutating func requestID() -> RequestID { RequestID(faultDice.next()) }
}

extension Plan {
    /// The time in which a decree must get through the narrow links: its fragments three times at
    /// the slowest pace. Zero without such links.
    var transferTime: Int64 {
        guard !links.isEmpty else { return 0 }
        let labels = ordinary.flatMap(\.labels).reduce(0) { $0 + $1.value.utf8.count }
        return Int64(labels / 1000 + 3) * 3 * 64_000_000
    }
}

/// The decree in force and the number of ended jobs, before a new decree was requested.
struct DecreeTrial {
    let decree: Decree
    let jobsEnded: Int
}

extension World {
    /// Asks the leader for a decree when all is calm. Returns whether it did.
    mutating func beginDecreeTrial() -> Bool {
        guard !links.isEmpty, decreeTrial == nil, agree, let leader, let decree = history.newest
        else { return false }
        decreeTrial = DecreeTrial(decree: decree, jobsEnded: jobsEnded)
        let ask = Ask(id: RequestID(faultDice.next()), command: .settings([.autoReplace: 0]))
        trace.record(now, leader, .command, 0, "is asked: \(ask)")
        give(.command(ask), to: leader)
        return true
    }
}
