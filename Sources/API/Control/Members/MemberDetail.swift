// SPDX-License-Identifier: Apache-2.0

/// A member with all details.
public struct MemberDetail: Hashable, Sendable, Decodable, JSONWritable {
    /// The fields that the status has too.
    public var member: Member
    /// The smoothed round trip in nanoseconds; nil if it was not measured. Only the leader measures
    /// it.
    public var roundTrip: UInt64?
    /// The first hexadecimal digits of its public key. They change if the host loses its disk.
    public var identity: String

    public init(member: Member, roundTrip: UInt64?, identity: String) {
        self.member = member
        self.roundTrip = roundTrip
        self.identity = identity
    }

    /// Decodes the JSON object, in which the fields of `member` are at the top level.
    public init(from decoder: any Decoder) throws {
        let object = try decoder.container(keyedBy: CodingKeys.self)
        member = try Member(from: decoder)
        roundTrip = try object.decodeIfPresent(UInt64.self, forKey: .roundTrip)
        identity = try object.decode(String.self, forKey: .identity)
    }

    private enum CodingKeys: String, CodingKey {
        case identity
        case roundTrip = "round_trip_ns"
    }

    public func write(to writer: inout JSONWriter) {
        writer.object { writer in
            member.writeFields(to: &writer)
            writer.field("round_trip_ns", roundTrip)
            writer.field("identity", identity)
        }
    }
}
