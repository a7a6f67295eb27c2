// SPDX-License-Identifier: Apache-2.0

import Election
import Paxos

// How time passes in a story: from one arrival, sync or deadline to the next.

extension Stage {
    /// Something that happens by itself when its time has come.
    private enum Occurrence {
        /// The position of the packet in `inFlight`.
        case arrival(Int)
        case sync(Host)
        case deadline(Host)
    }

    /// A story that waits longer than this for a condition has failed.
    private static let conditionTimeout = TimeSpan.seconds(60)

    func advance(by duration: TimeSpan) {
        let end = now + duration
        while handleNextOccurrence(until: end) {}
        now = end
    }

    /// Lets time pass until the condition holds. Returns false if it does not hold within a minute.
    @discardableResult
    func run(until condition: @autoclosure () -> Bool) -> Bool {
        let end = now + Self.conditionTimeout
        while !condition() {
            guard handleNextOccurrence(until: end) else { return false }
        }
        return true
    }

    /// Lets time pass until no message and no sync is under way, apart from messages that are held
    /// back and syncs that hang. After a minute it gives up, and logs that.
    func settle() {
        let hasSettled = run(until: isSettled)
        if !hasSettled { log("DOES NOT SETTLE") }
    }

    private var isSettled: Bool {
        inFlight.isEmpty && hosts.allSatisfy { syncEnd(on: $0) == .never }
    }

    /// Moves the time to the next occurrence, and handles it. Returns false if none is due by
    /// `end`.
    private func handleNextOccurrence(until end: Instant) -> Bool {
        // Of several occurrences at the same time, the first in the list wins.
        guard let next = upcomingOccurrences.min(by: { $0.time < $1.time }), next.time <= end else {
            return false
        }
        now = max(now, next.time)
        switch next.occurrence {
        case .arrival(let index): deliver(inFlight.remove(at: index))
        case .sync(let host): finishSync(on: host)
        case .deadline(let host): step(host, .deadline)
        }
        return true
    }

    private var upcomingOccurrences: [(time: Instant, occurrence: Occurrence)] {
        var upcoming = inFlight.indices.map {
            (time: inFlight[$0].arrivesAt, occurrence: Occurrence.arrival($0))
        }
        for host in hosts {
            if host.pendingWrite != nil { upcoming.append((syncEnd(on: host), .sync(host))) }
            if !host.isFrozen, let deadline = host.replica?.deadline {
                upcoming.append((max(now, host.ownClock.trueTime(of: deadline)), .deadline(host)))
            }
        }
        return upcoming
    }

    private func syncEnd(on host: Host) -> Instant { host.pendingWrite?.syncsAt ?? .never }
}
