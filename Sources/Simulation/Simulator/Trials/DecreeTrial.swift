// SPDX-License-Identifier: Apache-2.0

import ElectTypes
import Election
import Paxos

/// The trial of the profile `narrow`: once all is calm, the leader is asked for one more decree, which
/// must get through the narrow links. This is the state from before that request.
struct DecreeTrial {
    let decree: Decree
    let jobRestartCount: Int
}

extension World {
    /// Requests the decree, and returns whether it did. That happens at most once in a world.
    mutating func beginDecreeTrial() -> Bool {
        guard !narrowLinks.isEmpty, decreeTrial == nil, hostsAgree, let leader,
            let decree = history.newest
        else { return false }
        decreeTrial = DecreeTrial(decree: decree, jobRestartCount: jobRestartCount)
        let command = Command.settings([.autoReplace: SettingValue.off])
        let ask = Ask(id: RequestID(faultPRNG.next()), command: command)
        log(.command, on: leader, "is asked: \(ask)")
        submit(ask, to: leader)
        return true
    }

    /// The Accept and the decree have reached every host, and have crowded out no heartbeat.
    func decreesPassNarrowLinks() {
        guard let trial = decreeTrial, let newest = history.newest else { return }
        if newest.slot == trial.decree.slot || !hostsAgree {
            violate(.decreesPassNarrowLinks, "a decree has not reached all hosts; \(hostSummary)")
        } else if newest.epoch != trial.decree.epoch || jobRestartCount != trial.jobRestartCount {
            violate(.decreesPassNarrowLinks, "a decree has ended the job")
        }
    }
}
