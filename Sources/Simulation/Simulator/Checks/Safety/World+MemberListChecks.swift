// SPDX-License-Identifier: Apache-2.0

import Election
import Paxos

// A host tells applications whether its list of members is current. Such a list may lag behind the
// newest decree, but only for a bounded time.

extension World {
    /// Notes that a host has published this slot, which makes all earlier lists of members outdated.
    func recordPublication(of slot: Slot) {
        while publicationTimes.count < slot { publicationTimes.append(now) }
    }

    /// A list of members that a host calls current was the newest one at most a lease ago, plus the
    /// network's delay.
    func currentListsAreFresh(on host: Int) {
        guard let process = hosts[host].process, let decree = hosts[host].page.decree else {
            return
        }
        let currentUntil = process.inspect { $0.membersUntil }
        guard currentUntil != process.checkedMembersUntil else { return }
        process.checkedMembersUntil = currentUntil
        let timeLeft = currentUntil - localTime(on: host)
        guard timeLeft > .zero, !hasSeveralClusters, !plan.delaysHeartbeatsWithoutLimit else {
            return
        }
        let slotCount = Int(decree.slot)
        let outdatedAt = publicationTimes.dropFirst(slotCount).first ?? now
        let age = (now - outdatedAt) + timeLeft
        let lease =
            history.chosen.dropFirst(slotCount - 1).map(\.state.settings.lease).max() ?? .zero
        guard age > lease.withClockMargin + plan.packetDelay.upperBound else { return }
        violate(
            .currentListsAreFresh,
            "\(hosts[host].node) takes slot \(decree.slot) for current until "
                + "\(age) after a newer one was published"
        )
    }
}

extension Plan {
    fileprivate var delaysHeartbeatsWithoutLimit: Bool {
        !narrowLinks.isEmpty || profile == .sick
            || [Fault.delay, .overtake, .pause, .halfPause, .halfAction, .replay].contains(
                where: has
            )
    }
}
