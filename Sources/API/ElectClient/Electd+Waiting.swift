// SPDX-License-Identifier: Apache-2.0

public import Control
import Linux

extension Electd {
    /// Waits until a leader matches `wanted`, without blocking a thread of Swift concurrency.
    ///
    /// This is the asynchronous form of ``waitLeader(_:socket:timeout:)``, so it also waits for
    /// electd to start.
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
        try Task.checkCancellation()
        let socket = socket ?? Electd.socket
        let end = deadline(after: timeout)
        // The thread yields nil before each retry, which tells it whether this task is still
        // waiting.
        let attempts = AsyncStream.makeStream(of: Result<LeaderReply, ClientError>?.self)
        defer { attempts.continuation.finish() }
        try startClientThread(for: socket) {
            while true {
                // The thread outlives a cancelled task by one attempt at most.
                let limit = Duration(min(end, .now() + .seconds(1)) - .now())
                let result = Result { () throws(ClientError) in
                    try waitLeader(wanted, socket: socket, timeout: limit)
                }
                guard case .failure(.answered(.timedOut)) = result, .now() < end else {
                    attempts.continuation.yield(result)
                    return
                }
                if case .terminated = attempts.continuation.yield(nil) { return }
            }
        }
        for await case let result? in attempts.stream { return try result.get() }
        throw CancellationError()
    }
}
