// SPDX-License-Identifier: Apache-2.0

import Linux
import Synchronization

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
