// SPDX-License-Identifier: Apache-2.0

import Glibc
import NIOCore

/// Limits the number of clients. At the limit, the client with the oldest last request makes room
/// for a new one, so a health check always gets a connection.
final class Connections {
    /// The remaining descriptors are for the event loop and for asking electd.
    private static let files = max(8, Int(getdtablesize()) - 32)
    /// The most readers of events. They are never closed to make room.
    static let readerLimit = files / 2
    /// The most other clients. Each can fill a buffer of twice `RequestBytes.limit`.
    private static let limit = min(files / 2, 2048)
    /// Few enough that a new client is served long before it is the oldest.
    static let acceptsPerTurn = UInt(1 + limit / 32)

    private var clients: [ObjectIdentifier: (channel: any Channel, since: NIODeadline)] = [:]

    /// Must be called for a new client, and at each request.
    func register(_ channel: any Channel) {
        clients[ObjectIdentifier(channel)] = (channel, .now())
        guard clients.count > Self.limit,
            let oldest = clients.values.min(by: { $0.since < $1.since })?.channel
        else { return }
        forget(oldest)
        oldest.close(promise: nil)
    }

    func forget(_ channel: any Channel) { clients[ObjectIdentifier(channel)] = nil }
}
