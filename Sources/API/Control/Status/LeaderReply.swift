// SPDX-License-Identifier: Apache-2.0

import ElectTypes

/// The reply of GetLeader and WaitLeader.
public struct LeaderReply: Hashable, Sendable, Decodable {
    /// Whether this host leads.
    public var role: Role
    /// The leader's name; nil while unsure.
    public var leader: String?
    /// The leader's address as `host:port`; nil while unsure.
    public var leaderAddress: String?
    public var leaderLabels: Labels
    /// The fencing token.
    public var epoch: UInt64
    /// The slot of the newest decree on disk.
    public var decree: UInt64
    /// The boot id of the clock that `validUntil` refers to, as in
    /// `/proc/sys/kernel/random/boot_id`.
    public var bootID: String
    /// When the answer expires at the latest, on `CLOCK_BOOTTIME` in nanoseconds; 0 while unsure.
    /// Another host can lead before then, because a hand-over waits only for those who hold the
    /// leadership.
    public var validUntil: UInt64

    public init(
        role: Role,
        leader: String? = nil,
        leaderAddress: String? = nil,
        leaderLabels: Labels = Labels(),
        epoch: UInt64,
        decree: UInt64,
        bootID: String,
        validUntil: UInt64
    ) {
        self.role = role
        self.leader = leader
        self.leaderAddress = leaderAddress
        self.leaderLabels = leaderLabels
        self.epoch = epoch
        self.decree = decree
        self.bootID = bootID
        self.validUntil = validUntil
    }

    private enum CodingKeys: String, CodingKey {
        case role, leader, epoch, decree
        case leaderAddress = "leader_address"
        case leaderLabels = "leader_labels"
        case bootID = "boot_id"
        case validUntil = "valid_until_boottime_ns"
    }
}

extension LeaderReply {
    /// Returns the role at a later time: `unsure` after the end of validity.
    ///
    /// - Parameter now: `CLOCK_BOOTTIME` in nanoseconds, in the same boot.
    public func role(at now: UInt64) -> Role {
        now < validUntil ? role : .unsure
    }

    /// The leader's IP address or DNS name, without electd's port; nil while unsure.
    public var leaderHost: String? { leaderAddress.flatMap(AddressText.host) }
}

extension LeaderReply: JSONWritable {
    public func write(to writer: inout JSONWriter) {
        writer.object { writer in
            writer.field("role", role.rawValue)
            writer.field("leader", leader)
            writer.field("leader_address", leaderAddress)
            writer.field("leader_labels", leaderLabels)
            writer.field("epoch", epoch)
            writer.field("decree", decree)
            writer.field("boot_id", bootID)
            writer.field("valid_until_boottime_ns", validUntil)
        }
    }
}
