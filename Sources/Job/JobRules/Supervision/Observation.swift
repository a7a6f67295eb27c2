// SPDX-License-Identifier: Apache-2.0

package import ElectTypes
package import JobTypes

/// The state of a unit: what systemd says, and what the kernel says.
@dynamicMemberLookup
package struct UnitState: Equatable {
    /// The kind of check that has prevented a start, such as `ConditionPathExists=`.
    package enum Refusal: String { case condition, assertion }

    /// How the main process of a service has ended.
    package enum MainExit {
        /// The process exited with a status that the unit accepts as success. The stop command may
        /// still have failed afterwards because nothing was left to stop, for example after an
        /// administrator has run `pg_ctl stop`.
        case clean
        case failure, signal
    }

    /// The properties that describe the unit's last run. They cost an extra call to systemd.
    package struct Details: Equatable {
        /// When systemd last tried to start the unit, when the unit last left the active state, and
        /// when it finished stopping. All are in microseconds of `CLOCK_MONOTONIC`.
        package var startAttemptedAt: UInt64 = 0
        package var leftAt: UInt64 = 0
        package var downAt: UInt64 = 0
        package var result = UnitResult.success
        package var restarts: UInt64 = 0
        /// How the main process of the last start has ended; nil if systemd does not know.
        package var mainExit: MainExit?
        /// Whether the unit ended before systemd began to stop it, which rules out a stop job as
        /// the cause.
        package var hasEndedItself = false
        /// Whether the last run lasted at least `JobTimeout.steadyRun`, and ended with a clean
        /// exit.
        package var hasCompletedRun = false
        /// The reason why its last start was refused.
        package var refusal: Refusal?
        /// Whether `RestartPreventExitStatus=` names its last exit.
        package var isRestartPrevented = false
        /// Whether a service in the state `exited` was `running` before.
        package var hadProcesses = false
        /// The addresses on which an active socket unit should listen, each as one word.
        package var listenAddresses: Set<String> = []

        package init() {}
    }

    package var active: ActiveState
    package var sub: SubState
    package var queuedJob: QueuedJob?
    /// Whether its control group has processes. Only read if systemd expects none.
    package var hasProcesses = false
    package var hasAddress = false
    /// Whether its control group is frozen, as after `systemctl freeze`.
    package var isFrozen = false
    package var stops = StopHistory()
    /// How many reloads of the unit electd-switch has seen.
    package var reloads = 0
    /// The details of the last run. They are read only for units that should run, and their
    /// dependencies.
    package var details = Details()
    /// `MainPID`. Only read for a service of the leader that is not down.
    package var mainProcess: Int32?
    /// Only read for a promotion.
    package var lastStart = LastStart()

    package init(
        active: ActiveState = .inactive,
        sub: SubState = .dead,
        queuedJob: QueuedJob? = nil
    ) {
        self.active = active
        self.sub = sub
        self.queuedJob = queuedJob
    }

    package subscript<Value>(dynamicMember path: WritableKeyPath<Details, Value>) -> Value {
        get { details[keyPath: path] }
        set { details[keyPath: path] = newValue }
    }

    package var isDown: Bool { active.isDown }
    /// Whether the unit is known not to be serving. A reload does not interrupt its service.
    var isOutOfService: Bool { isDown || active == .activating || active == .deactivating }
    package var awaitsRestart: Bool { sub == .autoRestart || sub == .autoRestartQueued }
    /// Whether a start is in progress. A stop would interrupt it without running `ExecStop=`.
    package var isStarting: Bool { active == .activating && !awaitsRestart }
    /// Whether the unit waits for an automatic restart whose job no longer exists. systemd 257
    /// stays in this state forever if a dependency has failed during the restart.
    var hasLostRestart: Bool { sub == .autoRestartQueued && queuedJob == nil }
    /// Whether the unit's stop is queued, but waits for the units that are ordered after it.
    var awaitsStop: Bool { active.isUp && queuedJob == .stop }
    package var runs: Bool { !isDown || hasProcesses || hasAddress }
    package var hasEnded: Bool { !runs && queuedJob == nil }
}

/// This host's lease, with the times at which the units must be stopped and killed unless it is
/// renewed; see `JobEnd`.
package struct LeaseTimes: Equatable {
    package var stopAt: Instant
    package var killAt: Instant
    package var epoch: UInt64
}

extension LeaseTimes {
    /// Returns nil if `killAt` has passed.
    package init?(_ end: JobEnd, epoch: UInt64, at now: Instant) {
        guard now < end.killAt else { return nil }
        self.init(stopAt: end.stopAt, killAt: end.killAt, epoch: epoch)
    }
}

/// A snapshot of the lease, the daemon's requests, the shared files and systemd's units. It is the
/// input for one step of the `Supervisor`.
package struct Observation {
    /// The daemon's latest reply to the call of Hold that electd-switch keeps open.
    package enum HoldState {
        /// There is no reply, for example because the daemon is down or this host does not lead.
        /// Units that are already running may continue while the lease page allows it.
        case none
        case held
        /// A hand-over waits until the units have ended.
        case letGo
        case lost
    }

    package var lease: LeaseTimes?
    package var hold = HoldState.none
    /// The text of the environment file for this host's current role. Empty while the host does not
    /// know who leads.
    package var environments: [Side: String] = [:]
    /// The daemon's request from its files. It is needed in addition to `hold`, because a call of
    /// Hold that begins during a hand-over is never answered with `letGo`.
    package var stopRequest: StopRequest?
    /// False while `jobs=off` or `Strict=yes` forbids the job, even if this host leads.
    package var isJobAllowed = true
    /// Whether electd-switch has received SIGTERM.
    package var isSwitchTerminating = false
    package var files = SwitchState()
    package var set = UnitSet([:])
    /// The state of each unit. A unit without an entry counts as inactive.
    package var units: [UnitName: UnitState] = [:]
    /// Whether `set` and `units` are complete, and were read after the last change of a gate.
    /// Otherwise they are the last known values, and prove nothing.
    package var isCurrent = false
    /// Since when electd-switch has received systemd's events without a gap, in microseconds of
    /// `CLOCK_MONOTONIC`.
    package var receivesEventsSince: UInt64 = 0

    package init() {}

    package static let shutdown: UnitName = "shutdown.target"

    package subscript(unit: UnitName) -> UnitState { units[unit] ?? UnitState() }

    var handsOver: Bool { stopRequest != nil }

    package var isShuttingDown: Bool { self[Self.shutdown].queuedJob == .start }

    /// Whether this host leads, and the units were started under another epoch.
    var hasNewEpoch: Bool {
        guard let new = environments[.leader], let old = files.environments[.leader] else {
            return false
        }
        return new != old
    }

    /// Whether the unit's last restart was part of its design, as for a worker that exits after a batch.
    func isRestartRoutine(_ unit: UnitName) -> Bool {
        self[unit].hasCompletedRun && self.set[unit].hasOwnRestart
    }

    /// The side's target, followed by its units. For the leader, this includes listed units that
    /// have been removed from the target but still have to be stopped.
    package func names(_ side: Side) -> [UnitName] {
        let names = [set[side].target] + set[side].units
        guard side == .leader else { return names }
        let former = Set(files.listed ?? []).subtracting(names).sorted()
        return names
            + former.filter { unit in
                !set.mayOutliveLeadership(unit)
                    && expandingTemplates(in: [unit]).contains { !self[$0].hasEnded }
            }
    }

    /// Like `names`, but with each template replaced by its instances.
    package func all(_ side: Side) -> [UnitName] { expandingTemplates(in: names(side)) }

    private func expandingTemplates(in names: [UnitName]) -> [UnitName] {
        names.flatMap { name in
            guard name.isTemplate else { return [name] }
            return units.keys.filter { $0.template == name && !names.contains($0) }.sorted()
        }
    }
}
