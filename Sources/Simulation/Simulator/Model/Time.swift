// SPDX-License-Identifier: Apache-2.0

import Election

/// True time in nanoseconds since the world began. No host can read it.
typealias Moment = Int64

extension Moment {
    static func milliseconds(_ count: Int64) -> Moment { count * 1_000_000 }
    static func seconds(_ count: Int64) -> Moment { milliseconds(count * 1_000) }
    static func minutes(_ count: Int64) -> Moment { seconds(count * 60) }
}

/// Events at the same moment come in the order in which they were added, so a run can be repeated.
///
/// This is a binary heap of small keys. The events, which are much larger, stay in place: with the
/// events in the heap, runs take 18 % more time.
struct EventQueue<Event> {
    private struct Key {
        let at: Moment
        let order: UInt32
        let place: UInt32

        func isBefore(_ other: Key) -> Bool {
            at == other.at ? order < other.order : at < other.at
        }
    }
    private var heap: [Key] = []
    private var store: [Event?] = []
    private var free: [UInt32] = []
    private var planned: UInt32 = 0

    var isEmpty: Bool { heap.isEmpty }
    var soonest: Moment? { heap.first?.at }

    mutating func plan(_ event: Event, at moment: Moment) {
        planned += 1
        let key = Key(at: moment, order: planned, place: put(event))
        heap.append(key)
        var hole = heap.count - 1
        while hole > 0 {
            let parent = (hole - 1) / 2
            guard key.isBefore(heap[parent]) else { break }
            heap[hole] = heap[parent]
            hole = parent
        }
        heap[hole] = key
    }

    private mutating func put(_ event: Event) -> UInt32 {
        guard let place = free.popLast() else {
            store.append(event)
            return UInt32(store.count - 1)
        }
        store[Int(place)] = event
        return place
    }

    mutating func next() -> (at: Moment, event: Event)? {
        guard let first = heap.first, let last = heap.popLast() else { return nil }
        if !heap.isEmpty { sink(last) }
        free.append(first.place)
        return store[Int(first.place)].take().map { (first.at, $0) }
    }

    private mutating func sink(_ key: Key) {
        var hole = 0
        while true {
            var child = hole * 2 + 1
            guard child < heap.count else { break }
            if child + 1 < heap.count, heap[child + 1].isBefore(heap[child]) { child += 1 }
            guard heap[child].isBefore(key) else { break }
            heap[hole] = heap[child]
            hole = child
        }
        heap[hole] = key
    }
}

/// One host's CLOCK_BOOTTIME. It starts anywhere, and its rate may change within the bound of R15
/// (heartbeats and grants).
struct HostClock {
    private var anchor: Moment
    private var reading: Int64
    /// The error of the rate.
    private(set) var ppm: Int64

    init(at moment: Moment, reading: Int64, ppm: Int64) {
        anchor = moment
        self.reading = reading
        self.ppm = ppm
    }

    func now(at moment: Moment) -> Instant {
        let gone = moment - anchor
        return Instant(nanoseconds: reading + gone + scaled(gone, by: ppm, over: 1_000_000))
    }

    /// The first moment at which the clock shows `instant` or later.
    func moment(of instant: Instant) -> Moment {
        guard instant.nanoseconds > reading else { return anchor }
        // No event is planned more than 2⁵⁶ ns, or two years, after the last change of the rate.
        let ahead = min(instant.nanoseconds - reading, 1 << 56)
        var moment = anchor + scaled(ahead, by: 1_000_000, over: 1_000_000 + ppm) - 2
        while now(at: moment).nanoseconds < reading + ahead { moment += 1 }
        return max(moment, anchor)
    }

    /// `time * factor / divisor`, whose product would overflow after hours.
    private func scaled(_ time: Int64, by factor: Int64, over divisor: Int64) -> Int64 {
        time / divisor * factor + time % divisor * factor / divisor
    }

    /// The clock has stood still since `start`, as in a paused virtual machine.
    mutating func stoodStill(from start: Moment, until end: Moment) {
        reading = now(at: start).nanoseconds
        anchor = end
    }

    mutating func run(ppm: Int64, from moment: Moment) {
        reading = now(at: moment).nanoseconds
        anchor = moment
        self.ppm = ppm
    }
}
