// SPDX-License-Identifier: Apache-2.0

public import JobTypes
public import Paxos

// What each message carries for the job. No vote, grant or lease depends on a hint.
// `Replica+Hints.swift` makes these values, and `PeerReport` and `HeardState` keep those that arrive.

/// What a `Hello` says about its sender, or an entry of the leader's table about a member.
public struct HostHints: Hashable, Sendable {
    /// Whether the host can do the leader's work. Acks say this too, but without it in the Hello a
    /// new member would count as ready until its first ack.
    public var isReady: Bool
    /// Whether the host has leader units; nil if that is unknown. The table also has nil if no
    /// member has any.
    public var hasJob: Bool?
    /// Whether the host can store its state. It is only shown to operators.
    public var canStore: Bool

    public init(isReady: Bool = true, hasJob: Bool? = nil, canStore: Bool = true) {
        self.isReady = isReady
        self.hasJob = hasJob
        self.canStore = canStore
    }
}

public struct CanvassHints: Hashable, Sendable {
    /// Whether the sender offers to take over a job that is down; see `IndirectMoves`.
    public var canRunJob = false
}

public struct HeartbeatHints: Hashable, Sendable {
    /// The state of the leader's job, with times on the leader's clock; nil until it is known.
    public var job: JobState?

    public init(job: JobState? = nil) { self.job = job }
}

public struct AckHints: Hashable, Sendable {
    /// The members in `Ack.alsoHears` that offer to run the job.
    public var alsoReady: [NodeID] = []
    /// Whether the sender can do the leader's work.
    public var isReady: Bool
    /// Whether the sender is unready only because it is waiting out the delay that follows a
    /// failure.
    public var isRecovering = false
    /// Whether the sender has recently missed three renewals of its lease as the leader.
    public var isSuspect = false
    /// Whether the sender has leader units.
    public var hasJob: Bool
    /// Whether the sender can store its state.
    public var canStore = true

    public init(isReady: Bool = true, hasJob: Bool = false) {
        self.isReady = isReady
        self.hasJob = hasJob
    }
}
