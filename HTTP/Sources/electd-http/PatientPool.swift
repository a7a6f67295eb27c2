// SPDX-License-Identifier: Apache-2.0

import FlyingSocks
import Glibc

/// A socket pool that closes connections of clients that are silent, or do not read, for too long.
///
/// FlyingFox itself waits forever, so clients that vanish would hold their connections.
struct PatientPool<Pool: AsyncSocketPool>: AsyncSocketPool {
    let pool: Pool

    /// Longer than the minute between two scrapes or checks that use one connection.
    private static var silence: Duration { .seconds(75) }
    private static var fullBuffer: Duration { .seconds(10) }
    private static var listens: BoolSocketOption { BoolSocketOption(name: SO_ACCEPTCONN) }
    private static var noDelay: BoolSocketOption {
        BoolSocketOption(level: Int32(IPPROTO_TCP), name: TCP_NODELAY)
    }

    func prepare() async throws { try await pool.prepare() }

    func run() async throws { try await pool.run() }

    func suspendSocket(_ socket: Socket, untilReadyFor events: Socket.Events) async throws {
        // The listening socket waits for clients as long as it takes.
        if try socket.getValue(for: Self.listens) {
            // Its connections inherit TCP_NODELAY. Without it the second of the two writes of a
            // response would wait until the client has acknowledged the first.
            try socket.setValue(true, for: Self.noDelay)
            try await pool.suspendSocket(socket, untilReadyFor: events)
            return try await Connections.makeRoom(at: socket.file.rawValue)
        }
        Connections.note(socket.file.rawValue, isWaiting: true)
        defer { Connections.note(socket.file.rawValue, isWaiting: false) }
        let limit = events.contains(.write) ? Self.fullBuffer : Self.silence
        try await withThrowingTaskGroup(of: Void.self) { group in
            defer { group.cancelAll() }
            group.addTask { try await pool.suspendSocket(socket, untilReadyFor: events) }
            group.addTask {
                try await Task.sleep(for: limit)
                throw SocketError.disconnected
            }
            try await group.next()
        }
    }
}
