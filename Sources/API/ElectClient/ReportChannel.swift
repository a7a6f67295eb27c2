// SPDX-License-Identifier: Apache-2.0

import Linux

/// A connection for reports that are repeated until electd has them. Sending never waits, because the
/// daemon may hang, and it connects again after the daemon has restarted.
struct ReportChannel: ~Copyable {
    private let socket: String
    private var connection: Connection?

    init(socket: String) { self.socket = socket }

    /// Returns the replies that have arrived. Call this before `send`, because only a read shows
    /// that electd has closed the connection.
    mutating func takeReplies() -> [[UInt8]] {
        var replies: [[UInt8]] = []
        do throws(ClientError) {
            while let reply = try connection?.next(deadline: .zero) { replies.append(reply) }
        } catch {
            close()
        }
        return replies
    }

    /// Waits for the next reply; nil at the deadline, or if the connection has ended.
    mutating func nextReply(by deadline: Instant) -> [UInt8]? {
        try? connection?.next(deadline: deadline)
    }

    mutating func send(_ bytes: [UInt8]) throws(ClientError) {
        let now = Instant.now()
        do throws(ClientError) {
            if connection == nil { connection = try Connection(socket: socket, deadline: now) }
            try connection?.send(bytes, deadline: now)
        } catch {
            close()
            throw error
        }
    }

    mutating func close() { connection = nil }
}
