// SPDX-License-Identifier: Apache-2.0

import Control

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
        var status = PublicFiles(beside: socket).currentStatus()
        if status == nil { status = try await ask(socket, timeout: timeout) }
        var view = ClusterView()
        view.update(status?.withdrawnIfExpired())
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
