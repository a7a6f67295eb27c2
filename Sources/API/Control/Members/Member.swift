// SPDX-License-Identifier: Apache-2.0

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
    /// The role that this observer has asked for and gets when a vote is free; nil for none. A
    /// witness that leads after a recovery also waits for its role.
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
