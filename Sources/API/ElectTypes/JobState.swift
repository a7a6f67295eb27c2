// SPDX-License-Identifier: Apache-2.0

/// Whether the leader's job runs. The leader computes it, and repeats it in each heartbeat. It is a
/// hint, and never a permission to act.
public struct JobState: Hashable, Sendable {
    /// electd-status(5) has the meaning of each word.
    public enum Kind: String, CaseIterable, Sendable {
        case none, starting, running, stopping, failed, absent, stopped, off, unknown
    }

    /// In bytes, for the unit and for the reason.
    public static let textLimit = 255

    /// The `reason` if a unit cannot be stopped or demoted, which prevents a hand-over.
    public static let cannotEnd = "it cannot be ended"
    /// The reason if a socket unit has not opened an address that it got in a reload.
    package static let notListening = "not-listening"
    /// The reasons for a stopped job that need another remedy than `systemctl start`.
    package static let frozen = "frozen"
    package static let masked = "masked"
    package static let skipped = "skipped"
    /// Follows the name of a unit that has the gates of two clusters.
    package static let twoClusters = "belongs to two clusters"

    /// The `reason` while the job consists only of `electctl run --no-wait` commands. It is not an
    /// outage when they finish.
    package static let oneOffRun = "a one-off run"

    /// What to do about a process that waits in the kernel.
    package static let stuckAdvice =
        "no signal ends it: if its disk does not return, power the host off"

    /// The prefix of `reason` while a leader waits to retry an aborted hand-over. This has no
    /// `Kind` of its own, so that hosts of older releases still know whether the job runs.
    package static let abortedHandover = "a hand-over was aborted: "

    public var kind: Kind
    /// The unit that is the cause of this state; empty if there is none.
    public private(set) var unit: String
    public private(set) var reason: String
    /// When `MoveAfter=` ends.
    public var movesAt: Instant?
    /// When this kind began, or the leadership if that is later.
    public var since = Instant.zero
    /// The runs under way. A hand-over keeps them listed, so that all hosts see what it interrupts.
    package var runs: [ScheduledRun] = []

    public init(_ kind: Kind, unit: String = "", reason: String = "", movesAt: Instant? = nil) {
        self.kind = kind
        self.movesAt = movesAt
        self.unit = unit.shortened(toBytes: Self.textLimit)
        self.reason = reason.shortened(toBytes: Self.textLimit)
    }
}

extension String {
    func shortened(toBytes limit: Int) -> String {
        var text = self
        while text.utf8.count > limit { text.unicodeScalars.removeLast() }
        return text
    }
}
