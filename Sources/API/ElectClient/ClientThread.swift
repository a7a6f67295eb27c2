// SPDX-License-Identifier: Apache-2.0

import Linux
import Synchronization

/// Client threads get Linux's usual stack size, because they also run the application's callbacks.
private let stackBytes = 8 << 20

/// Starts a thread for calls that block, which must stay off the threads of Swift concurrency.
func startClientThread(
    for socket: String,
    _ body: @escaping @Sendable () -> Void
) throws(ClientError) {
    do { try startThread(stackBytes: stackBytes, body) } catch {
        throw .unreachable(socket: socket, error.errno)
    }
}

/// Runs code of the application, which may block, without delaying the thread that keeps the
/// deadlines. If no thread can be started, a possible delay is better than a lost call.
func callInBackground(_ body: @escaping @Sendable () -> Void) {
    do { try startThread(stackBytes: stackBytes, body) } catch { body() }
}

/// Wakes the thread of a `LeadSupervisor` when the work has ended or the caller is cancelled.
final class Wakeup: Sendable {
    let event: WakeEvent
    private let cancelled = Atomic(false)

    init(socket: String) throws(ClientError) {
        do { event = try WakeEvent() } catch { throw .unreachable(socket: socket, error.errno) }
    }

    var isCancelled: Bool { cancelled.load(ordering: .acquiring) }

    func cancel() {
        cancelled.store(true, ordering: .releasing)
        event.signal()
    }
}
