// SPDX-License-Identifier: Apache-2.0

import Control
import Linux

extension Electd {
    /// Asks once who leads and who the members are. Any user may ask.
    ///
    /// The call usually reads only electd's status files, so a server can make it at each request.
    ///
    /// - Parameters:
    ///   - socket: the path of electd's socket, or nil for ``socket``.
    ///   - timeout: the longest time to wait for the reply.
    /// - Throws: `CancellationError`, or a ``ClientError`` if electd has stopped, or if its last
    ///   answer has expired and it does not reply.
    public static func view(
        socket: String? = nil,
        timeout: Duration = .seconds(5)
    ) async throws -> ClusterView {
        try Task.checkCancellation()
        let socket = socket ?? Electd.socket
        if let view = PublicFiles(beside: socket).currentView() { return noted(view, from: socket) }
        var view = ClusterView()
        view.update(try await ask(socket, timeout: timeout).withdrawnIfExpired())
        return noted(view, from: socket)
    }

    /// Asks like ``view(socket:timeout:)``, but waits while the leader is unknown or electd is
    /// absent. One second is usually enough for a transfer or a restart.
    ///
    /// A process waits only once per outage: the time counts from its first miss, until a call finds
    /// a leader. After that time, calls return or throw without waiting, so a retry loop must sleep.
    ///
    /// - Parameters:
    ///   - socket: the path of electd's socket, or nil for ``socket``.
    ///   - timeout: the longest time to wait for each reply.
    ///   - wait: the longest time to wait for a leader.
    @_disfavoredOverload  // Otherwise `let query = Electd.view` would be ambiguous.
    public static func view(
        socket: String? = nil,
        timeout: Duration = .seconds(5),
        wait: Duration
    ) async throws -> ClusterView {
        guard wait > .zero else { return try await view(socket: socket, timeout: timeout) }
        try Task.checkCancellation()
        let socket: String = socket ?? Electd.socket
        if let first = PublicFiles(beside: socket).currentView(), first.leader != nil {
            return noted(first, from: socket)
        }

        let end: Instant = Outages.shared.noteMiss(on: socket, at: .now()) + TimeSpan(wait)
        var left: Duration { Duration(end - .now()) }
        while true {
            do {
                let replyTime: Duration = min(timeout, max(left, shortestReplyTime))
                let latest: ClusterView = try await view(socket: socket, timeout: replyTime)
                if latest.leader != nil || left <= .zero { return latest }
            } catch let error as ClientError {
                if error.isPermanent || left <= .zero { throw error }
            }
            _ = Outages.shared.noteMiss(on: socket, at: .now())
            try await Task.sleep(for: min(pollInterval, left))
        }
    }

    private static let pollInterval: Duration = .milliseconds(20)
    private static let shortestReplyTime: Duration = .milliseconds(200)

    /// Returns the result of a query, and ends the outage if it names a leader.
    private static func noted(_ view: ClusterView, from socket: String) -> ClusterView {
        if view.leader != nil { Outages.shared.noteLeader(on: socket) }
        return view
    }

    /// Asks once for the members and their roles, in the same way as ``view(socket:timeout:)``.
    public static func members(
        socket: String? = nil,
        timeout: Duration = .seconds(5)
    ) async throws -> ClusterMembers {
        try Task.checkCancellation()
        let socket = socket ?? Electd.socket
        if let status = PublicFiles(beside: socket).currentStatus() {
            // Under a leader, electd may have renewed the list since it wrote the file.
            let list = ClusterMembers(status)
            if list.isCurrent || status.answer.role == .unsure { return list }
        }
        return ClusterMembers(try await ask(socket, timeout: timeout))
    }

    private static func ask(_ socket: String, timeout: Duration) async throws -> Status {
        try await onClientThread(for: socket) { try status(at: socket, timeout: timeout) }
    }

    /// Follows the leader and the members: yields the view at once, and then at each change.
    ///
    /// ```swift
    /// for try await view in Electd.follow() { connect(to: view.leader?.host) }
    /// ```
    ///
    /// The leader becomes nil when the answer expires, also if electd hangs or is gone. The sequence
    /// waits for electd to start, outlives its restarts, and ends when its task is cancelled. A loop
    /// that falls behind gets only the newest view. If electd cannot be reached, the reason is
    /// written to standard error once.
    ///
    /// - Parameter socket: the path of electd's socket, or nil for ``socket``.
    public static func follow(socket: String? = nil) -> AsyncThrowingStream<ClusterView, any Error>
    {
        ViewFeed.start(socket: socket ?? Electd.socket, log: ClientLog(nil))
    }

    /// Follows the leader and the members like ``follow(socket:)``, but with your own logger.
    ///
    /// - Parameters:
    ///   - socket: the path of electd's socket, or nil for ``socket``.
    ///   - log: gets the reason why electd cannot be reached, on a thread of its own.
    public static func follow(
        socket: String? = nil,
        log: @escaping @Sendable (_ message: String) -> Void
    ) -> AsyncThrowingStream<ClusterView, any Error> {
        ViewFeed.start(socket: socket ?? Electd.socket, log: ClientLog(log))
    }
}
