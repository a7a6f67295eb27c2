// SPDX-License-Identifier: Apache-2.0

import Config
import ElectTypes
import Linux

/// Finds a host that still sends to this one. Members call a silent member twice a second, so a
/// reinstalled host can hear that its cluster lives.
enum Callers {
    private static let time = Span.milliseconds(1500)

    /// Returns the first sender of a datagram of electd; nil if there is none, or if the addresses
    /// cannot be used. It replies to nothing.
    static func listen(at endpoints: [Endpoint]) -> SocketAddress? {
        let ports = endpoints.compactMap(Port.open)
        let end = Instant.now() + time
        while !ports.isEmpty, Instant.now() < end {
            sleep(for: .milliseconds(50))
            for port in ports {
                if let caller = port.caller() { return caller }
            }
        }
        return nil
    }

    /// A class, because an array cannot hold a socket.
    private final class Port {
        private var socket: UDPSocket

        private init(socket: consuming UDPSocket) { self.socket = socket }

        static func open(_ endpoint: Endpoint) -> Port? {
            guard let address = SocketAddress(numericHost: endpoint.host, port: endpoint.port)
            else {
                return nil
            }
            return try? Port(socket: UDPSocket(bind: address))
        }

        func caller() -> SocketAddress? {
            var head = [UInt8](repeating: 0, count: 2)
            for _ in 0..<1000 {
                guard let arrival = try? socket.receive(into: &head) else { break }
                // Version and kind, as in docs/wire-format.adoc. The rest needs the cluster key.
                if arrival.isTruncated, head[0] == 1, (1...5).contains(head[1]) {
                    return arrival.source
                }
            }
            return nil
        }
    }
}
