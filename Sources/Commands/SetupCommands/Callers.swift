// SPDX-License-Identifier: Apache-2.0

import Config
import ElectTypes
import Linux

/// Detects whether a cluster still sends packets to this host. Members contact an unreachable
/// member twice a second, so a reinstalled host can find out that its cluster still exists.
enum Callers {
    private static let time = TimeSpan.milliseconds(1500)

    /// Listens briefly without replying, and returns the sender of the first electd datagram.
    /// Returns nil if none arrives, or if the addresses cannot be bound.
    static func listen(at endpoints: [Endpoint]) -> SocketAddress? {
        let addresses = endpoints.compactMap(\.socketAddress)
        let ports = addresses.compactMap { try? Port(socket: UDPSocket(bind: $0)) }
        let end = Instant.now() + time
        while !ports.isEmpty, Instant.now() < end {
            sleep(for: .milliseconds(50))
            for port in ports {
                if let caller = port.caller() { return caller }
            }
        }
        return nil
    }

    /// A listening socket, wrapped in a class because an array cannot hold a noncopyable value.
    private final class Port {
        private var socket: UDPSocket

        init(socket: consuming UDPSocket) { self.socket = socket }

        func caller() -> SocketAddress? {
            var head = [UInt8](repeating: 0, count: 2)
            for _ in 0..<1000 {
                guard let arrival = try? socket.receive(into: &head) else { break }
                // Recognise electd by the version and kind bytes (see the wire format), because
                // the rest cannot be checked without the cluster key.
                if arrival.isTruncated, head[0] == 1, (1...5).contains(head[1]) {
                    return arrival.source
                }
            }
            return nil
        }
    }
}
