// SPDX-License-Identifier: Apache-2.0

package import ElectTypes

/// What a host reports about its job. The job's rules compute it and pass it to the replica, which
/// sends parts of it to the other hosts, and shows all of it to its policy.
public struct LocalJob: Hashable, Sendable {
    /// Whether programs or units may act as the leader. While they may, a planned hand-over waits,
    /// and the voters are not released. This is the only field on which safety depends.
    public var isHeld = false
    /// Why this host cannot do the leader's work; nil if it is ready.
    public var unreadyReason: UnreadyReason?
    public var failures = Failures()
    /// Whether all checks pass, and only the wait after an earlier failure keeps this host unready.
    public var isRecovering = false
    /// Whether this host leads, and is known to run no service or program of the job.
    public var isIdle = false
    /// Why this leader cannot run the job properly; nil if it can, or if an operator has stopped a unit.
    package var fault: JobFault?
    /// Whether an operator has stopped or frozen a unit on this leader, or may have done so.
    package var hasStoppedUnit = false
    /// `StopGuard=`, which decides how late a renewal of the lease may be before units are stopped.
    package var stopGuard: TimeSpan?
    /// Whether units for the leader are installed.
    public var hasJob = false
    /// The state of the job if this host leads, and otherwise the state with which it would begin.
    public var state: JobState?
    /// The leader units of this host, and the runs of timers that it knows. See `Inventory.Topic`.
    public var units: [Inventory.Item] = []
    public var timers: [Inventory.Item] = []
    /// The permanent programs that wait or work on this host, or that it expects back as the leader.
    package var programs: [String] = []
    /// The programs that this leader has lacked for too long. If it has other work, `fault` is set too.
    package var lostPrograms: [String] = []

    public init() {}

    /// Whether a hand-over may have become necessary or possible since the older report.
    package func mayAffectHandover(since old: LocalJob) -> Bool {
        (isHeld, unreadyReason == nil, isIdle, fault)
            != (old.isHeld, old.unreadyReason == nil, old.isIdle, old.fault)
    }
}
