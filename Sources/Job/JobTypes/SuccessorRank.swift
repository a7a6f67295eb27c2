// SPDX-License-Identifier: Apache-2.0

/// A host's place in the order of successors, where the lowest goes first. The leader chooses by it,
/// and `electctl ok-to-stop` predicts that choice. Each field outweighs all that follow it.
package struct SuccessorRank: Comparable, Sendable {
    private let lacksJob: Bool
    private let isReady: Bool
    /// Whether only the wait after an earlier failure keeps the host unready.
    private let isRecovering: Bool
    /// Whether a part of the job would be lost, because the host lacks one of the leader's units.
    private let lacksLeaderUnit: Bool
    /// Whether the host is suspect or avoided.
    private let isDistrusted: Bool
    private let priority: Int
    /// How many units the host lacks that any other host has.
    private let missingUnits: Int

    package init(
        lacksJob: Bool,
        isReady: Bool,
        isRecovering: Bool,
        lacksLeaderUnit: Bool,
        isDistrusted: Bool,
        priority: Int,
        missingUnits: Int
    ) {
        self.lacksJob = lacksJob
        self.isReady = isReady
        self.isRecovering = isRecovering
        self.lacksLeaderUnit = lacksLeaderUnit
        self.isDistrusted = isDistrusted
        self.priority = priority
        self.missingUnits = missingUnits
    }

    package static func < (host: Self, other: Self) -> Bool {
        if host.lacksJob != other.lacksJob { return !host.lacksJob }
        if host.isReady != other.isReady { return host.isReady }
        if host.isRecovering != other.isRecovering { return host.isRecovering }
        if host.lacksLeaderUnit != other.lacksLeaderUnit { return !host.lacksLeaderUnit }
        if host.isDistrusted != other.isDistrusted { return !host.isDistrusted }
        if host.priority != other.priority { return host.priority > other.priority }
        return host.missingUnits < other.missingUnits
    }
}
