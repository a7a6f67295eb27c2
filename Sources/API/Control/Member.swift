// SPDX-License-Identifier: Apache-2.0

/// Whether a member votes, and whether it may lead.
public enum MemberRole: String, CaseIterable, Hashable, Sendable, Decodable {
    /// Votes and may lead.
    case voter
    /// Learns decrees and does not vote.
    case observer
    /// Votes and never leads.
    case witness
}

/// A member in the newest decree, and what this host observes about it.
public struct Member: Hashable, Sendable, Decodable {
    public var name: String
    public var role: MemberRole
    /// Whether the cluster considers it running.
    public var up: Bool
    /// Its addresses as `host:port`, one for each network.
    public var addresses: [String]
    public var labels: Labels
    /// The member with the highest priority is preferred as the leader; 0 never leads.
    public var priority: Int
    /// Whether an operator has drained it, so that it cannot lead.
    public var drained: Bool
    /// Whether it leads in the newest decree.
    public var leader: Bool
    /// Whether it answers this host or the leader. Always true for this host itself.
    public var reachable: Bool
    /// The time of its last message on `CLOCK_BOOTTIME`, in nanoseconds; nil for none, and for this
    /// host.
    public var lastHeard: UInt64?
    /// The role that this observer has asked for and gets when a vote is free; nil for none.
    public var waitsFor: MemberRole?
    /// The last sign of life of a member that is not reachable, on the clock of `lastHeard`. Unlike
    /// that time, it includes what the leader has heard. Nil if this host does not know it.
    package var silentSince: UInt64?
    /// Whether the status has expired, so that `up` and `reachable` may no longer be true.
    var isOutdated = false

    public init(
        name: String,
        role: MemberRole,
        up: Bool,
        addresses: [String],
        labels: Labels = Labels(),
        priority: Int,
        drained: Bool = false,
        leader: Bool,
        reachable: Bool,
        lastHeard: UInt64? = nil
    ) {
        self.name = name
        self.role = role
        self.up = up
        self.addresses = addresses
        self.labels = labels
        self.priority = priority
        self.drained = drained
        self.leader = leader
        self.reachable = reachable
        self.lastHeard = lastHeard
    }

    private enum CodingKeys: String, CodingKey {
        case name, role, up, addresses, labels, priority, drained, leader, reachable
        case lastHeard = "last_heard_boottime_ns"
        case waitsFor = "waits_for"
        case silentSince = "silent_since_boottime_ns"
    }
}

extension Member {
    package var mayLead: Bool { role == .voter && priority > 0 && !drained }
}

extension Member: JSONWritable {
    public func write(to writer: inout JSONWriter) {
        writer.object { writeFields(to: &$0) }
    }

    func writeFields(to writer: inout JSONWriter) {
        writer.field("name", name)
        writer.field("role", role.rawValue)
        writer.field("up", up)
        writer.field("addresses", addresses)
        writer.field("labels", labels)
        writer.field("priority", priority)
        writer.field("drained", drained)
        writer.field("leader", leader)
        writer.field("reachable", reachable)
        writer.field("last_heard_boottime_ns", moment: lastHeard)
        if let silentSince { writer.field("silent_since_boottime_ns", silentSince) }
        if let waitsFor { writer.field("waits_for", waitsFor.rawValue) }
    }
}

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

/// A host that may join and has not joined yet.
public struct AnnouncedHost: Hashable, Sendable, Decodable, JSONWritable {
    public var name: String
    /// The role that it will have.
    public var role: MemberRole

    public init(name: String, role: MemberRole) {
        self.name = name
        self.role = role
    }

    public func write(to writer: inout JSONWriter) {
        writer.object { writer in
            writer.field("name", name)
            writer.field("role", role.rawValue)
        }
    }
}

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
    /// Until when `members` is current, on `CLOCK_BOOTTIME` in nanoseconds; nil before release 0.3.0.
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

/// Free text that a member carries for applications, such as `url` = `postgres://db1`.
public struct Labels: Hashable, Sendable {
    public struct Pair: Hashable, Sendable {
        /// The key, such as `url`.
        public var key: String
        public var value: String

        public init(key: String, value: String) {
            self.key = key
            self.value = value
        }
    }

    /// Sorted by key, each key once.
    public let pairs: [Pair]

    /// Sorts the pairs. The last pair of each key wins.
    public init(_ pairs: [Pair] = []) {
        let latest = Dictionary(pairs.map { ($0.key, $0.value) }) { _, later in later }
        self.pairs = latest.keys.sorted().compactMap { key in
            latest[key].map { Pair(key: key, value: $0) }
        }
    }

    public subscript(key: String) -> String? {
        pairs.first { $0.key == key }?.value
    }
}

extension Labels: Decodable {
    public init(from decoder: any Decoder) throws {
        let object = try decoder.singleValueContainer().decode([String: String].self)
        self.init(object.sorted { $0.key < $1.key }.map { Pair(key: $0.key, value: $0.value) })
    }
}
