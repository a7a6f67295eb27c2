// SPDX-License-Identifier: Apache-2.0

/// The events that are still to come, ordered by their time. Events at the same moment keep the order
/// in which they were scheduled, so that a run can be repeated.
///
/// This is a binary heap of small keys. The events are much larger and stay in place, because runs
/// take 18 % more time with the events in the heap.
struct EventQueue<Event> {
    private struct Key {
        let moment: Moment
        let sequenceNumber: UInt32
        /// The position of the event in `events`.
        let index: UInt32

        func precedes(_ other: Key) -> Bool {
            moment == other.moment ? sequenceNumber < other.sequenceNumber : moment < other.moment
        }
    }

    private var heap: [Key] = []
    /// The place of an event that has happened is nil, and listed in `freeIndices` for reuse.
    private var events: [Event?] = []
    private var freeIndices: [UInt32] = []
    private var scheduledCount: UInt32 = 0

    var isEmpty: Bool { heap.isEmpty }
    var nextMoment: Moment? { heap.first?.moment }

    mutating func schedule(_ event: Event, at moment: Moment) {
        scheduledCount += 1
        siftUp(Key(moment: moment, sequenceNumber: scheduledCount, index: store(event)))
    }

    /// Removes and returns the earliest event.
    mutating func next() -> (at: Moment, event: Event)? {
        guard let first = heap.first, let last = heap.popLast() else { return nil }
        if !heap.isEmpty { siftDown(last) }
        freeIndices.append(first.index)
        return events[Int(first.index)].take().map { (first.moment, $0) }
    }

    /// Puts the event into a free place of `events`, and returns its index.
    private mutating func store(_ event: Event) -> UInt32 {
        guard let index = freeIndices.popLast() else {
            events.append(event)
            return UInt32(events.count - 1)
        }
        events[Int(index)] = event
        return index
    }

    /// Appends the key, and moves it up to its position.
    private mutating func siftUp(_ key: Key) {
        heap.append(key)
        var hole = heap.count - 1
        while hole > 0 {
            let parent = (hole - 1) / 2
            guard key.precedes(heap[parent]) else { break }
            heap[hole] = heap[parent]
            hole = parent
        }
        heap[hole] = key
    }

    /// Replaces the root with the key, and moves it down to its position.
    private mutating func siftDown(_ key: Key) {
        var hole = 0
        while true {
            var child = hole * 2 + 1
            guard child < heap.count else { break }
            if child + 1 < heap.count, heap[child + 1].precedes(heap[child]) { child += 1 }
            guard heap[child].precedes(key) else { break }
            heap[hole] = heap[child]
            hole = child
        }
        heap[hole] = key
    }
}
