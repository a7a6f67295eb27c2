// SPDX-License-Identifier: Apache-2.0

/// Everything that the election knows about the job on this host. The job's rules compute it, and pass
/// it to the replica as a whole.
public struct LocalJob: Hashable, Sendable {
    /// Whether programs or units may act as the leader. While they may, a planned hand-over waits,
    /// and the voters are not released. This is the only field on which safety depends.
    public var isHeld = false
    /// Why this host cannot do the leader's work; nil if it is ready.
    public var unreadyReason: String?
    public var failures = Failures()
    /// Whether all checks pass, and only the wait after an earlier failure keeps this host unready.
    public var isRecovering = false
    /// Whether this host leads, and is known to run no service or program of the job.
    public var isIdle = false
    /// Why this leader cannot run the job properly; nil if it can, or if an operator has stopped a unit.
    package var fault: JobFault?
    /// Whether units for the leader are installed. With nil, the replica says nothing about the job,
    /// like one of release 0.2.0.
    public var hasJob: Bool?
    /// The state of the job if this host leads, and otherwise the state with which it would begin.
    public var state: JobState?
    /// The leader units of this host, and the runs of timers that it knows. See `Inventory.Topic`.
    public var units: [Inventory.Item] = []
    public var timers: [Inventory.Item] = []

    public init() {}
}

/// A failure of the job or of its host that electd itself has found. Unlike a failing health check,
/// it cannot be a false alarm.
package enum JobFault: Hashable, Sendable {
    /// A leader unit has kept failing for this time, which is `MoveAfter=`.
    case unit(moveAfter: Span)
    /// The host cannot do its part, for example because the virtual IP has no carrier.
    case host
}

/// What makes a host unready. Hosts compare this, so that a check that fails everywhere does not
/// prevent a failover for another reason.
public struct Failures: Hashable, Sendable {
    /// The health checks of `[Ready]` that fail.
    public var checks: [String]
    /// Whether the job cannot run here at all, because `Strict=yes` forbids it or one of electd's
    /// own programs reports a failure. Failing checks alone do not prevent it.
    public var preventsJob: Bool
    /// Those of `checks` that no longer fail, but still count until a back-off has passed.
    package var ended: [String] = []

    public init(checks: [String] = [], preventsJob: Bool = false) {
        self.checks = checks
        self.preventsJob = preventsJob
    }

    package var withoutEnded: Failures {
        Failures(checks: checks.filter { !ended.contains($0) }, preventsJob: preventsJob)
    }

    package var areOnlyChecks: Bool { !checks.isEmpty && !preventsJob }

    /// Whether only checks fail here, and the other host has all these failures and more.
    package func areMilder(than other: Failures) -> Bool {
        areOnlyChecks && isSubset(of: other) && !other.isSubset(of: self)
    }

    package func union(_ other: Failures) -> Failures {
        if other.isSubset(of: self) { return self }
        let all = Set(checks + other.checks).sorted()
        return Failures(checks: all, preventsJob: preventsJob || other.preventsJob)
    }

    package func isSubset(of other: Failures) -> Bool {
        checks.allSatisfy(other.checks.contains) && (other.preventsJob || !preventsJob)
    }
}

/// What the job's rules ask of the election.
public enum JobRequest: Hashable, Sendable {
    case update(LocalJob)
    /// The job has not ended, so this host stays the leader. Each command that waits for the hand-over
    /// is refused with this reason.
    case abort(String)
    /// The job has not ended, but the guard will end it with the lease. So the commands are refused as
    /// well, this host stops renewing its lease, and the voters hold an election when it has run out.
    case stepDown(String)
    /// The daemon has got SIGTERM, and waits no longer for the job. A leader first hands over.
    case stop
}

/// What the job's rules need to know about the election, apart from the lease.
package struct ElectionFacts: Equatable, Sendable {
    /// Whether a hand-over needs the job to end.
    package var handsOver = false
    /// Whether a chosen decree has not taken effect yet. It cannot be refused, so a hand-over that it
    /// needs is tried again after each abort, even if this host is ready.
    package var isInTransition = false
    /// Whether the cluster has agreed on `jobs=off`.
    package var isOff = false
    /// Whether elections are paused.
    package var isPaused = false
    /// Whether any member has units for the leader.
    package var jobExists = false
    /// Whether this host has only addresses or mounts, and another voter has a service.
    package var lacksService = false

    package init() {}
}
