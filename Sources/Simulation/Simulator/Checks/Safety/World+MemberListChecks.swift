// SPDX-License-Identifier: Apache-2.0

import Election
import Paxos

// A host tells applications whether its list of members is current. Such a list may lag behind the
// newest decree, but only for a bounded time.

extension World {
    /// Notes that a host has published this slot, which makes all earlier lists of members
    /// outdated.
    func recordPublication(of slot: Slot) {
        while publicationTimes.count < slot { publicationTimes.append(now) }
    }

    /// A list of members that a host calls current was the newest one at most a lease ago, plus the
    /// network's delay. This is not checked after a recovery, or if heartbeats can be arbitrarily
    /// late.
    func currentListsAreFresh(on host: Int) {
        guard let process = hosts[host].process, let decree = hosts[host].page.decree else {
            return
        }
        let currentUntil = process.inspect { $0.membersUntil }
        // Each value needs to be checked only once. The checks of turnover read the stored value
        // too.
        guard currentUntil != process.checkedMembersUntil else { return }
        process.checkedMembersUntil = currentUntil
        let timeLeft = currentUntil - localTime(on: host)
        guard timeLeft > .zero, !hasSeveralClusters, !plan.delaysHeartbeatsWithoutLimit else {
            return
        }
        // Both arrays begin with slot 1, so a slot's number is the index of the next slot.
        let nextIndex = Int(decree.slot)
        let outdatedAt = publicationTimes.dropFirst(nextIndex).first ?? now
        let age = (now - outdatedAt) + timeLeft
        // The setting may have changed since this decree, so the longest lease counts.
        let decrees = history.chosen.dropFirst(nextIndex - 1)
        let lease = decrees.map(\.state.settings.lease).max() ?? .zero
        guard age > lease.withClockMargin + plan.packetDelay.upperBound else { return }
        violate(
            .currentListsAreFresh,
            "\(hosts[host].node) takes slot \(decree.slot) for current until "
                + "\(age) after a newer one was published"
        )
    }
}

extension Plan {
    /// Whether a heartbeat can be later than the network's usual delay, so that no bound holds.
    fileprivate var delaysHeartbeatsWithoutLimit: Bool {
        let delayingFaults: [Fault] = [
            .delay, .overtake, .freeze, .halfFreeze, .halfAction, .replay,
        ]
        return !narrowLinks.isEmpty || profile == .sick || delayingFaults.contains(where: has)
    }
}
