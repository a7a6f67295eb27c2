// SPDX-License-Identifier: Apache-2.0

public import Control

extension Electd {
    /// Waits until a leader matches `wanted`, without blocking a thread of Swift concurrency.
    ///
    /// This is the asynchronous form of ``waitLeader(_:socket:timeout:)``, so it also waits for
    /// electd to start.
    ///
    /// Prefer ``follow(socket:)``, or ``lead(program:socket:onOverrun:log:work:)`` to run work,
    /// because this call does not tell you when the leadership ends.
    ///
    /// - Parameters:
    ///   - wanted: the leader to wait for. Its `timeoutMilliseconds` is ignored.
    ///   - socket: the path of electd's socket, or nil for ``socket``.
    ///   - timeout: the longest time to wait, or nil to wait forever.
    /// - Throws: `CancellationError` as soon as the task is cancelled, or a ``ClientError``, which
    ///   is `answered(.timedOut)` after the timeout.
    public static func leader(
        matching wanted: WaitLeader,
        socket: String? = nil,
        timeout: Duration? = nil
    ) async throws -> LeaderReply {
        let socket = socket ?? Electd.socket
        return try await onClientThread(for: socket) {
            try waitLeader(wanted, socket: socket, timeout: timeout)
        }
    }
}
