// SPDX-License-Identifier: Apache-2.0

import ElectTypes
import Election
import JobRules
import Paxos

// The job in a simulated world. The real values decide, and these files are only their shells:
//
//      Replica ◀─▶ JobControl ── hold, page, files ─┬─▶ Tenure ────────────────▶ a command
//                      ▲                            ├─▶ Supervisor ─┬─▶ systemd ─▶ units
//                   checker                         └─▶ GuardRules ─┘
//
// Most profiles have only the command. The profile `jobs` has all parts, and their faults.

/// The processes of a host that take turns beside the replica.
enum Part: Int, CaseIterable {
    case daemon, program, electdSwitch, guardian, checker, systemd, sidecar
}

/// Everything of a host that concerns the job and outlasts the daemon, but not a power failure.
final class Machine {
    struct Turns {
        var next: Moment?
        /// The process is dead or stalled until then.
        var absentUntil: Moment = 0
        var isDead = false
    }

    /// How a host stays broken after the faults have stopped.
    enum Defect: CaseIterable {
        case failingCheck, failingService, busyMount, noSwitch, fullRun, silentSystemd
    }

    var turns = Array(repeating: Turns(), count: Part.allCases.count)
    var defect: Defect?
    /// The decree under which the job was last started.
    var decree: Decree?

    // The files in /run.
    var writtenAt = Instant.zero
    var renewedAt = Instant.zero
    /// Nil until a daemon has created the lease page.
    var promisedUntil: Instant?
    var lostPageEndsBy = Instant.zero
    var addressNote = AddressNote()
    var holderCount = 0
    var timerRuns: [Inventory.Item] = []
    var block: JobBlock?
    var stopRequest: StopRequest?
    var files = SwitchState()
    var unitReport = UnitReport([])
    /// The version of each verdict of the guard. The files stay when the guard dies.
    var verdicts: [GuardVerdict: Int] = [:]
    var fullUntil: Moment = 0

    // The holder's connection to the daemon.
    var isConnected = false
    var news: [HoldUpdate] = []

    // `electctl run`.
    var tenure: Tenure?
    var isCommandRunning = false
    /// When the command exits after SIGTERM.
    var exitAt: Instant?
    /// The request whose result the stopping command waits for, and the run of the daemon that has it.
    var lastRequest: (id: RequestID, run: UInt64)?
    /// When the command of a bad release fails.
    var crashAt = Instant.never
    /// Whether the holder of the virtual IP is connected to the daemon.
    var isAddressHeld = false
    /// The virtual IP of a holder that was killed, which stays until it expires.
    var abandonedAddress: (epoch: UInt64, until: Instant)?

    // electd-switch and the guard, with the actions that a stall has held back.
    var supervisor: Supervisor?
    var failures = UnitFailures(moveAfter: .zero)
    var obstacles = StartObstacles()
    var stopTracker = StopTracker()
    var systemdWatch = SystemdWatch()
    /// electd-switch's last report to the daemon, and when it is repeated.
    var report: (failures: [String?], backoff: Span?, due: Instant) = ([], nil, .zero)
    var seen = Observation()
    var pendingSwitchActions: [Supervisor.Action] = []
    var guardRules = GuardRules()
    var guardRest: [GuardRules.Action] = []

    var isCheckFailing = false
    var isSecondCheckFailing = false

    // systemd and the kernel.
    var units = [JobSetup.dependency: UnitState.running]
    /// The number of each unit's queued job, and the last number that was given out.
    var jobs: [UnitName: UInt64] = [:]
    var lastJob: UInt64 = 0
    /// How many more starts of the dependency fail.
    var dependencyFailures = 0
    /// Whether the queued start of the service has tried to start the dependency.
    var hasPulledDependency = false
    var dueAt: [UnitName: Moment] = [:]
    var environments: [UnitName: String] = [:]
    var starts = 0
    /// When the persistent timer last fired here, in microseconds.
    var timerFiredAt: UInt64 = 0
    /// Whether the service of the promotion accepts writes.
    var isPrimary = false
    /// Whether the only process of the service is its stop command, because it was killed before.
    var runsOnlyStop = false
    /// Whether the service has ended by itself or was killed, and its rules keep it down.
    var isLeftDown = false
    /// Whether an administrator has stopped the service since the gate opened.
    var isStoppedByHand = false
    /// The same even after the gate has closed: the stop may outlast a hand-over that is aborted.
    var awaitsStartByHand = false
    /// The `startAttemptedAt` of the service if a stop of its dependency has both begun and ended while
    /// electd-switch was dead. systemd keeps no record of a finished job.
    var runWithMissedStop: UInt64?

    subscript(part: Part) -> Turns {
        get { turns[part.rawValue] }
        set { turns[part.rawValue] = newValue }
    }

    subscript(unit: UnitName) -> UnitState {
        get { units[unit] ?? UnitState() }
        set { units[unit] = newValue }
    }
}
