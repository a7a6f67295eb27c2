// SPDX-License-Identifier: Apache-2.0

package import ElectTypes

/// The role of a host, as far as it knows.
public enum Role: String, CaseIterable, Hashable, Sendable, Decodable {
    /// This host leads until its lease ends.
    case leader
    /// Another host leads, as far as this host knows.
    case follower
    /// This host does not know. Programs must act as if it did not lead.
    case unsure
}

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
    /// The end of validity on `CLOCK_BOOTTIME`, in nanoseconds; 0 while unsure. It is guaranteed
    /// for `leader`, and a hint for `follower`.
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

/// The leader to wait for. The client and the daemon both use ``isSatisfied(by:now:)``, so they
/// agree on which reply ends the wait.
public struct WaitLeader: Hashable, Sendable {
    public enum Wanted: Hashable, Sendable {
        case anyone
        case thisHost
        /// Any leader but this host.
        case anotherHost
        case host(String)
    }

    public var wanted: Wanted
    /// The epoch must be greater than this.
    public var afterEpoch: UInt64
    /// The shortest remaining validity, in milliseconds.
    public var minimumValidityMilliseconds: UInt64
    /// The longest time to wait, in milliseconds; 0 means forever.
    public var timeoutMilliseconds: UInt64

    public init(
        _ wanted: Wanted = .anyone,
        afterEpoch: UInt64 = 0,
        minimumValidityMilliseconds: UInt64 = 0,
        timeoutMilliseconds: UInt64 = 0
    ) {
        self.wanted = wanted
        self.afterEpoch = afterEpoch
        self.minimumValidityMilliseconds = minimumValidityMilliseconds
        self.timeoutMilliseconds = timeoutMilliseconds
    }

    /// Returns whether a reply ends the wait.
    ///
    /// - Parameter now: `CLOCK_BOOTTIME` in nanoseconds, read after the reply was made.
    public func isSatisfied(by answer: LeaderReply, now: UInt64) -> Bool {
        guard answer.role != .unsure, let leader = answer.leader, answer.epoch > afterEpoch else {
            return false
        }
        let (needed, overflowed) = minimumValidityMilliseconds.multipliedReportingOverflow(
            by: 1_000_000
        )
        guard !overflowed, answer.validUntil > now, answer.validUntil - now > needed else {
            return false
        }
        return switch wanted {
        case .anyone: true
        case .thisHost: answer.role == .leader
        case .anotherHost: answer.role == .follower
        case .host(let name): leader == name
        }
    }

    /// Refuses a minimum validity that the lease can never satisfy. This is checked only while there
    /// is a leader, because this host's settings may otherwise be outdated.
    ///
    /// - Parameter longestValidity: gets the lease, the heartbeat, and whether this host would lead.
    package func refusal(
        by status: Status,
        _ longestValidity: (ElectTypes.Span, ElectTypes.Span, Bool) -> ElectTypes.Span
    ) -> ControlError? {
        guard minimumValidityMilliseconds > 0, status.answer.role != .unsure,
            let lease = status.settings?.lease, let heartbeat = status.settings?.heartbeat
        else { return nil }
        let isOwnLease =
            switch wanted {
            case .thisHost: true
            case .anotherHost: false
            case .anyone: status.answer.role == .leader
            case .host(let name): name == status.selfName
            }
        let longest = longestValidity(.milliseconds(lease), .milliseconds(heartbeat), isOwnLease)
            .wholeMilliseconds
        guard minimumValidityMilliseconds >= longest else { return nil }
        return .refused(
            """
            no answer can be valid for \(exactText(milliseconds: minimumValidityMilliseconds)), \
            because the lease is \(exactText(milliseconds: lease)); ask for less than \
            \(exactText(milliseconds: longest)), or raise the lease with 'electctl set'
            """
        )
    }

    func writeFields(to writer: inout JSONWriter) {
        switch wanted {
        case .anyone: break
        case .thisHost: writer.field("kind", "self")
        case .anotherHost: writer.field("kind", "not_self")
        case .host(let name):
            writer.field("kind", "host")
            writer.field("host", name)
        }
        if afterEpoch > 0 { writer.field("after_epoch", afterEpoch) }
        if minimumValidityMilliseconds > 0 {
            writer.field("min_validity_ms", minimumValidityMilliseconds)
        }
        if timeoutMilliseconds > 0 { writer.field("timeout_ms", timeoutMilliseconds) }
    }
}

/// A reply of Hold.
///
///     held ─────▶ let_go ─────▶ the program closes its connection: the hand-over continues
///      │  ◀─────     │
///      └─────────────┴────────▶ lost: the last reply
public struct HoldReply: Hashable, Sendable, Decodable, JSONWritable {
    public enum State: String, CaseIterable, Hashable, Sendable, Decodable {
        /// This host leads, and waits for this program before a planned hand-over.
        case held
        /// A planned hand-over is waiting: stop all work of the leader, then close the connection.
        case letGo = "let_go"
        /// This host no longer leads.
        case lost
    }

    public var state: State
    /// The epoch that is or was held: the fencing token.
    public var epoch: UInt64
    /// The boot id of the clock that both times refer to.
    public var bootID: String
    /// The end of the lease on `CLOCK_BOOTTIME`, in nanoseconds; 0 in the last reply. The lease
    /// page has newer values.
    public var validUntil: UInt64
    /// When a hand-over stops waiting for this program; nil if no hand-over is in progress.
    public var letGoBy: UInt64?

    public init(
        _ state: State,
        epoch: UInt64,
        bootID: String,
        validUntil: UInt64,
        letGoBy: UInt64? = nil
    ) {
        self.state = state
        self.epoch = epoch
        self.bootID = bootID
        self.validUntil = validUntil
        self.letGoBy = letGoBy
    }

    private enum CodingKeys: String, CodingKey {
        case state, epoch
        case bootID = "boot_id"
        case validUntil = "valid_until_boottime_ns"
        case letGoBy = "let_go_by_boottime_ns"
    }

    public func write(to writer: inout JSONWriter) {
        writer.object { writer in
            writer.field("state", state.rawValue)
            writer.field("epoch", epoch)
            writer.field("boot_id", bootID)
            writer.field("valid_until_boottime_ns", validUntil)
            writer.field("let_go_by_boottime_ns", letGoBy)
        }
    }
}
