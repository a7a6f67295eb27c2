// SPDX-License-Identifier: Apache-2.0

import ElectTypes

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
    package func refusal(by status: Status) -> ControlError? {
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
        let longest = ClockBound.longestValidity(
            lease: .milliseconds(lease),
            heartbeat: .milliseconds(heartbeat),
            onLeader: isOwnLease
        ).wholeMilliseconds
        guard minimumValidityMilliseconds >= longest else { return nil }
        return .refused(
            """
            no answer can be valid for \(exactText(milliseconds: minimumValidityMilliseconds)), \
            because the lease is \(exactText(milliseconds: lease)); ask for less than \
            \(exactText(milliseconds: longest)), or raise the lease with \(command: "electctl set")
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
