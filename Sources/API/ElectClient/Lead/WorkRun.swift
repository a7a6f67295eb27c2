// SPDX-License-Identifier: Apache-2.0

import Linux
import Synchronization

/// One run of the work of `Electd.lead`. A task performs it, and the supervisor's thread stops it.
///
///     scheduled ──▶ running ──▶ stopping ──▶ ended        any phase can lead straight to `ended`
final class WorkRun<Success: Sendable>: Sendable {
    enum Outcome {
        /// The work has ended because it was asked to, so it may run again.
        case stopped
        /// The work has failed or returned by itself, which ends the call.
        case finished(Result<Success, any Error>)
    }

    private enum Phase {
        case scheduled(Task<Void, Never>?)
        case running(Task<Void, Never>)
        case stopping
        case ended(Outcome)
    }

    private let epoch: UInt64
    private let wakeup: Wakeup
    private let phase = Mutex(Phase.scheduled(nil))

    init(epoch: UInt64, wakeup: Wakeup) {
        self.epoch = epoch
        self.wakeup = wakeup
    }

    /// Nil until the work has ended.
    var outcome: Outcome? {
        phase.withLock { if case .ended(let outcome) = $0 { outcome } else { nil } }
    }

    func start(_ work: @escaping @Sendable (UInt64) async throws -> Success) {
        phase.withLock { phase in
            guard case .scheduled = phase else { return }
            let task = Task {
                guard begin() else { return }
                do { end(.success(try await work(epoch))) } catch { end(.failure(error)) }
            }
            phase = .scheduled(task)
        }
    }

    /// Cancels the work. If it is still waiting for a thread, it never begins.
    func stop() {
        let task = phase.withLock { phase -> Task<Void, Never>? in
            switch phase {
            case .scheduled:
                phase = .ended(.stopped)
                wakeup.event.signal()
                return nil
            case .running(let task):
                phase = .stopping
                return task
            case .stopping, .ended: return nil
            }
        }
        // Use another thread, because `cancel` runs the work's cancellation handlers, which may
        // block.
        if let task { callInBackground { task.cancel() } }
    }

    private func begin() -> Bool {
        phase.withLock { phase in
            guard case .scheduled(let task?) = phase else { return false }
            phase = .running(task)
            return true
        }
    }

    private func end(_ result: Result<Success, any Error>) {
        let hasObeyed =
            switch result {
            case .success: Task.isCancelled
            case .failure(let error): Task.isCancelled && error.isCancellation
            }
        phase.withLock { $0 = .ended(hasObeyed ? .stopped : .finished(result)) }
        wakeup.event.signal()
    }
}
