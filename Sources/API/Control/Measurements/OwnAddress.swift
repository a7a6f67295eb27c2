// SPDX-License-Identifier: Apache-2.0

/// An address of the local host, and whether the daemon receives a datagram that it sends there.
public struct OwnAddress: Hashable, Sendable, Decodable, JSONWritable {
    public var address: String
    public var heard: Bool

    public init(address: String, heard: Bool) {
        self.address = address
        self.heard = heard
    }

    public func write(to writer: inout JSONWriter) {
        writer.object { writer in
            writer.field("address", address)
            writer.field("heard", heard)
        }
    }
}
