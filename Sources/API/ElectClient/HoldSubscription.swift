// SPDX-License-Identifier: Apache-2.0

import Linux
import Synchronization
import SystemPackage

/// The subscription of a `Hold`, which a thread can keep open while the program stops its job.
///
/// The program does not call `next` in that time, so nothing else would reconnect after a restart
/// of electd, and a hand-over could proceed while the job is still running.
struct HoldSubscription: ~Copyable, HoldConnection {
    let socket: String
    private let shared: Shared
    private var keeper: Worker?

    /// How often the thread tries to reconnect. A restarted electd waits only one second for that.
    private static let pollInterval = TimeSpan.milliseconds(50)

    init(_ words: consuming sending Subscription) {
        socket = words.socket
        shared = Shared(State(words: words))
    }

    deinit { shared.state.withLock { $0.close() } }

    var descriptor: FileDescriptor? { shared.state.withLock { $0.words.descriptor } }

    var isAnswered: Bool { shared.state.withLock { $0.words.isAnswered } }

    func next(until end: Instant) throws(ClientError) -> [UInt8]? {
        try shared.state.withLock { (state) throws(ClientError) in
            state.unread.isEmpty ? try state.words.next(until: end) : state.unread.removeFirst()
        }
    }

    func callAgain(until end: Instant) throws(ClientError) {
        try shared.state.withLock { (state) throws(ClientError) in
            try state.words.callAgain(until: end)
        }
    }

    /// Connects again after each restart of electd, until `end` or `close`.
    mutating func keepOpen(until end: Instant) {
        shared.state.withLock { $0.keepUntil = end }
        // If no thread can be started, the program must still get its notice.
        keeper = try? Worker()
        keeper?.submit(id: 0) { [shared] in
            while shared.state.withLock({ $0.keepOpen() }) { sleep(for: Self.pollInterval) }
        }
    }

    /// Stops the background thread, so that only `next` reconnects from now on.
    mutating func endKeeping() {
        shared.state.withLock { $0.keepUntil = .zero }
        keeper = nil
    }

    /// Closes the connection. `next` opens another.
    mutating func close() {
        shared.state.withLock { $0.close() }
        keeper = nil
    }

    private struct State: ~Copyable {
        var words: Subscription
        /// Messages that the thread has received for `next`.
        var unread: [[UInt8]] = []
        var keepUntil = Instant.zero

        /// Reconnects if necessary, and queues new messages. Returns false once `keepUntil` has
        /// passed.
        mutating func keepOpen() -> Bool {
            guard .now() < keepUntil else { return false }
            while let message = try? words.next(until: .now()) { unread.append(message) }
            return true
        }

        mutating func close() {
            words.close()
            unread = []
            keepUntil = .zero
        }
    }

    private final class Shared: Sendable {
        let state: Mutex<State>

        init(_ state: consuming sending State) { self.state = Mutex(state) }
    }
}
