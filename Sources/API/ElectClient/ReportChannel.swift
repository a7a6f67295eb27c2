// SPDX-License-Identifier: Apache-2.0

import Linux

/// A connection for reports that are repeated until electd has them. Sending never waits, because the
/// daemon may hang, and it connects again after the daemon has restarted.
struct ReportChannel: ~Copyable {
    private let socket: String
    private var connection: Connection?
    /// How many calls on this connection still await their replies.
    private var unanswered = 0

    init(socket: String) { self.socket = socket }

    /// Returns the replies that have arrived. Call this before `send`, because only a read shows
    /// that electd has closed the connection.
    mutating func takeReplies() -> [[UInt8]] {
        var replies: [[UInt8]] = []
        do throws(ClientError) {
            while let reply = try connection?.next(deadline: .zero) {
                replies.append(reply)
                unanswered -= 1
            }
        } catch {
            close()
        }
        return replies
    }

    /// Waits until electd has answered every call, the connection ends, or the deadline passes.
    mutating func awaitReplies(by deadline: Instant) {
        while unanswered > 0, (try? connection?.next(deadline: deadline)) != nil { unanswered -= 1 }
    }

    /// - Parameter replies: How many of the calls in `bytes` ask for a reply.
    mutating func send(_ bytes: [UInt8], replies: Int = 1) throws(ClientError) {
        let now = Instant.now()
        do throws(ClientError) {
            if connection == nil { connection = try Connection(socket: socket, deadline: now) }
            try connection?.send(bytes, deadline: now)
            unanswered += replies
        } catch {
            close()
            throw error
        }
    }

    mutating func close() {
        connection = nil
        unanswered = 0
    }
}
