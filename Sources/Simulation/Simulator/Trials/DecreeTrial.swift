// SPDX-License-Identifier: Apache-2.0

import ElectTypes
import Election
import Paxos

/// The trial of the profile `narrow`: once the hosts agree, the leader is asked for one more
/// decree, which must get through the links of low bandwidth. This type keeps the state from before
/// that request, so that the outcome can be compared with it.
struct DecreeTrial {
    let decree: Decree
    let jobRestartCount: Int
}

extension World {
    /// Begins the trial if this world has one that has not begun yet, and the hosts agree. Returns
    /// whether it did.
    mutating func beginDecreeTrial() -> Bool {
        guard !narrowLinks.isEmpty, decreeTrial == nil, hostsAgree, let leader,
            let decree = history.newest
        else { return false }
        decreeTrial = DecreeTrial(decree: decree, jobRestartCount: jobRestartCount)
        // The content does not matter, because each decree carries the whole state of the cluster.
        let command = Command.settings([.autoReplace: SettingValue.off])
        let ask = Ask(id: RequestID(faultPRNG.next()), command: command)
        log(.command, on: leader, "is asked: \(ask)")
        submit(ask, to: leader)
        return true
    }

    /// The new decree has reached every host, and its traffic has not delayed the heartbeats so
    /// much that the leader or the job had to stop.
    func decreesPassNarrowLinks() {
        guard let trial = decreeTrial, let newest = history.newest else { return }
        if newest.slot == trial.decree.slot || !hostsAgree {
            violate(.decreesPassNarrowLinks, "a decree has not reached all hosts; \(hostSummary)")
        } else if newest.epoch != trial.decree.epoch || jobRestartCount != trial.jobRestartCount {
            violate(.decreesPassNarrowLinks, "a decree has ended the job")
        }
    }
}
