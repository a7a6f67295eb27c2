// SPDX-License-Identifier: Apache-2.0

import Control
import Linux
import Synchronization
import SystemPackage

/// Passes views from the thread of `Electd.follow` to the task that reads them.
///
/// The thread only announces a change, and the task takes the view when it finally runs. A view
/// that was sent to the task could expire while a busy program has no thread for it.
final class ViewFeed: Sendable {
    private struct State {
        var latest = ClusterView()
        var validUntil = Instant.zero
        var taken: ClusterView?
    }

    private let state = Mutex(State())

    static func start(socket: String, log: ClientLog) -> AsyncThrowingStream<ClusterView, any Error>
    {
        let feed = ViewFeed()
        let (changes, announcer) = AsyncThrowingStream<Void, any Error>.makeStream(
            bufferingPolicy: .bufferingNewest(1)
        )
        do {
            let wakeup = try Wakeup(socket: socket)
            announcer.onTermination = { _ in wakeup.cancel() }
            try startClientThread(for: socket) {
                wakeup.interrupting {
                    do { try feed.follow(socket, wakeup, log) { announcer.yield() } } catch {
                        // A program that keeps the last view must not keep its leader forever.
                        let hasLeader = feed.state.withLock { $0.latest.leader != nil }
                        if hasLeader, feed.update(nil) { announcer.yield() }
                        announcer.finish(throwing: error)
                    }
                }
            }
        } catch {
            announcer.finish(throwing: error)
        }
        return AsyncThrowingStream(unfolding: {
            for try await _ in changes {
                if let view = feed.take(at: .now()) { return view }
            }
            return nil
        })
    }

    private func follow(
        _ socket: String,
        _ wakeup: Wakeup,
        _ log: ClientLog,
        announce: () -> Void
    ) throws(ClientError) {
        var follower = try StatusFollower(socket: socket)
        while true {
            let wasReachable = follower.outage == nil
            let status = try follower.next(wakeup: wakeup.event.descriptor.rawValue)
            if wakeup.isCancelled { return }
            if wasReachable, let outage = follower.outage {
                log.write("waiting for electd at \(socket): \(outage.reasonToWait)")
            }
            if update(status) { announce() }
        }
    }

    /// Returns whether the view now differs from the one that the reader has.
    func update(_ status: Status?) -> Bool {
        state.withLock { state in
            state.latest.update(status)
            state.validUntil = Instant(status?.answer.validUntil ?? 0)
            return state.latest != state.taken
        }
    }

    /// Returns the view if it is new and valid. The thread soon replaces one that has expired.
    func take(at now: Instant) -> ClusterView? {
        state.withLock { state in
            let isValid = state.latest.leader == nil || now < state.validUntil
            guard isValid, state.latest != state.taken else { return nil }
            state.taken = state.latest
            return state.latest
        }
    }
}
