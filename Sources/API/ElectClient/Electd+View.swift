// SPDX-License-Identifier: Apache-2.0

import Control
import Linux
import SystemPackage

extension Electd {
    /// Asks once who leads and who the members are. Any user may ask.
    ///
    /// - Parameters:
    ///   - socket: the path of electd's socket, or nil for ``socket``.
    ///   - timeout: the longest time to wait for the reply.
    /// - Throws: `CancellationError`, or a ``ClientError`` if electd is not running or hangs.
    public static func view(
        socket: String? = nil,
        timeout: Duration = .seconds(5)
    ) async throws -> ClusterView {
        let socket = socket ?? Electd.socket
        let reply = try await onClientThread(for: socket) {
            try status(at: socket, timeout: timeout)
        }
        var view = ClusterView()
        view.update(reply)
        return view
    }

    /// Follows the leader and the members: yields the view at once, and then at each change.
    ///
    /// ```swift
    /// for try await view in Electd.follow() { connect(to: view.leader?.host) }
    /// ```
    ///
    /// The leader becomes nil when the answer expires, also if electd hangs or is gone. The sequence
    /// waits for electd to start, outlives its restarts, and ends when its task is cancelled. A loop
    /// that falls behind gets only the newest view.
    ///
    /// - Parameter socket: the path of electd's socket, or nil for ``socket``.
    public static func follow(socket: String? = nil) -> AsyncThrowingStream<ClusterView, any Error>
    {
        let socket = socket ?? Electd.socket
        return AsyncThrowingStream(bufferingPolicy: .bufferingNewest(1)) { continuation in
            do {
                let wakeup = try Wakeup(socket: socket)
                continuation.onTermination = { _ in wakeup.cancel() }
                try startClientThread(for: socket) {
                    do { try yieldViews(socket, wakeup) { continuation.yield($0) } } catch {
                        continuation.finish(throwing: error)
                    }
                }
            } catch {
                continuation.finish(throwing: error)
            }
        }
    }

    private static func yieldViews(
        _ socket: String,
        _ wakeup: Wakeup,
        yield: (ClusterView) -> Void
    ) throws(ClientError) {
        var follower = try StatusFollower(socket: socket)
        var last: ClusterView?
        while !wakeup.isCancelled {
            var view = last ?? ClusterView()
            view.update(try follower.next(wakeup: wakeup.event.descriptor.rawValue))
            if view != last { yield(view) }
            last = view
        }
    }
}
