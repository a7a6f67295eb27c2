// SPDX-License-Identifier: Apache-2.0

/// The round trip to a member.
public struct Way: Hashable, Sendable, Decodable, JSONWritable {
    public var to: String
    /// The shortest measured time, in nanoseconds.
    public var roundTrip: UInt64

    public init(to: String, roundTrip: UInt64) {
        self.to = to
        self.roundTrip = roundTrip
    }

    private enum CodingKeys: String, CodingKey {
        case to
        case roundTrip = "round_trip_ns"
    }

    public func write(to writer: inout JSONWriter) {
        writer.object { writer in
            writer.field("to", to)
            writer.field("round_trip_ns", roundTrip)
        }
    }
}
