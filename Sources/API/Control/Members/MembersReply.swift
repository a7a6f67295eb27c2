// SPDX-License-Identifier: Apache-2.0

/// The reply of ListMembers.
public struct MembersReply: Hashable, Sendable, Decodable, JSONWritable {
    /// The slot of the newest decree.
    public var decree: UInt64
    /// The members in the decree's order.
    public var members: [MemberDetail]
    /// The hosts that may join and have not joined yet.
    public var announced: [AnnouncedHost]
    /// The rest of the current pause, in milliseconds; nil if there is none.
    public var pauseLeft: UInt64?
    /// Until when `members` is current, on `CLOCK_BOOTTIME` in nanoseconds.
    public var membersUntil: UInt64?
    /// The members that are up, but cannot do the leader's work.
    public var unready: [String] = []

    public init(
        decree: UInt64,
        members: [MemberDetail],
        announced: [AnnouncedHost],
        pauseLeft: UInt64? = nil
    ) {
        self.decree = decree
        self.members = members
        self.announced = announced
        self.pauseLeft = pauseLeft
    }

    public init(from decoder: any Decoder) throws {
        let object = try decoder.container(keyedBy: CodingKeys.self)
        decree = try object.decode(UInt64.self, forKey: .decree)
        members = try object.decode([MemberDetail].self, forKey: .members)
        announced = try object.decode([AnnouncedHost].self, forKey: .announced)
        pauseLeft = try object.decodeIfPresent(UInt64.self, forKey: .pauseLeft)
        membersUntil = try object.decodeIfPresent(UInt64.self, forKey: .membersUntil)
        unready = try object.decodeIfPresent([String].self, forKey: .unready) ?? []
    }

    private enum CodingKeys: String, CodingKey {
        case decree, members, announced, unready
        case membersUntil = "members_until_boottime_ns"
        case pauseLeft = "pause_left_ms"
    }

    public func write(to writer: inout JSONWriter) {
        writer.object { writer in
            writer.field("decree", decree)
            writer.field("members", members)
            writer.field("announced", announced)
            writer.field("pause_left_ms", pauseLeft)
            if let membersUntil { writer.field("members_until_boottime_ns", membersUntil) }
            if !unready.isEmpty { writer.field("unready", unready) }
        }
    }
}
