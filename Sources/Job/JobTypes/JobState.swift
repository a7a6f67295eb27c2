// SPDX-License-Identifier: Apache-2.0

public import ElectTypes

/// Whether the leader's job runs. The leader computes it, and repeats it in each heartbeat. It is a
/// hint, and never a permission to act.
public struct JobState: Hashable, Sendable {
    /// electd-status(5) has the meaning of each word.
    public enum Kind: String, CaseIterable, Sendable {
        case none, starting, running, stopping, failed, absent, stopped, off, unknown
    }

    /// What will become of a job that has failed.
    package enum Outlook: Sendable {
        case moves
        /// It would move, but failover is paused.
        case paused
        /// Nothing makes the leader give it up.
        case stays
        /// A program is missing, but that is no reason to interrupt the leader's other work.
        case keepsOtherWork
        case noneReady
        /// A program is missing, but each ready host lacks some part of the job.
        case noneComplete
        /// No other host is ready, but the leader will try those that are only held back.
        case takesTurns
        case noSuccessor
    }

    /// In bytes, for the unit and for the reason.
    public static let textLimit = 255

    /// What to do about a process that waits in the kernel.
    package static let stuckAdvice =
        "no signal ends it: if its disk does not return, power the host off"

    /// What to do about a container that would escape from its unit.
    package static var containerAdvice: String {
        "start the container with 'podman run --cgroups=split', or run \(command: "electctl run") inside it; "
            + "see \"A container as the job\" in electd-recipes(7)"
    }

    public var kind: Kind
    /// The unit that is the cause of this state; empty if there is none.
    public private(set) var unit: String
    package private(set) var reason: JobReason
    /// When the leader will hand over, unless the failing unit or program recovers.
    public var movesAt: Instant?
    /// When this kind began, or the leadership if that is later.
    public var since = Instant.zero
    /// The runs under way. A hand-over keeps them listed, so that all hosts see what it interrupts.
    package var runs: [ScheduledRun] = []

    package init(_ kind: Kind, unit: String = "", reason: JobReason, movesAt: Instant? = nil) {
        self.kind = kind
        self.movesAt = movesAt
        self.unit = unit.shortened(toBytes: Self.textLimit)
        self.reason = reason.shortened
    }

    package init(
        _ kind: Kind,
        unit: String = "",
        cause: JobReason.Cause = .other(""),
        movesAt: Instant? = nil
    ) {
        self.init(kind, unit: unit, reason: JobReason(cause), movesAt: movesAt)
    }
}

extension String {
    /// Cuts the text to a limit in UTF-8, but never inside the bytes of a character.
    package func shortened(toBytes limit: Int) -> String {
        var text = self
        while text.utf8.count > limit { text.unicodeScalars.removeLast() }
        return text
    }
}
