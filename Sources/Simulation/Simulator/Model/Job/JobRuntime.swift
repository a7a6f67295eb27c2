// SPDX-License-Identifier: Apache-2.0

import ElectTypes
import Election
import JobRules
import Paxos

/// Everything on a host that concerns the job and outlasts the daemon, but not a power failure.
///
/// The product's own types make all decisions, and the files in this folder are only their shells:
///
///     Replica ◀─▶ JobControl ── hold, page, files ─┬─▶ Tenure ────────────────▶ a command
///                     ▲                            ├─▶ Supervisor ─┬─▶ systemd ─▶ units
///                  checker                         └─▶ GuardRules ─┘
///
/// Most profiles have only the command. The profile `jobs` has all these processes, and their faults.
final class JobRuntime {
    /// How a host stays broken after the random faults have ended.
    enum Defect: CaseIterable {
        case failingCheck
        case failingService
        /// The mount cannot be unmounted.
        case busyMount
        /// electd-switch cannot start.
        case noSwitch
        /// The file system of /run is full.
        case fullRun
        /// systemd does not answer requests.
        case silentSystemd
    }

    let files = RunDirectory()
    let systemd = Systemd()
    let program = Program()
    let electdSwitch = SwitchProcess()

    var guardRules = GuardRules()
    /// The guard's actions that a stall has held back.
    var pendingGuardActions: [GuardRules.Action] = []

    /// Whether the holder, which is electd-switch or `electctl run`, has an open call of `Hold`.
    var isHoldOpen = false
    /// The daemon's replies to that call that the holder has not read yet.
    var unreadHoldUpdates: [HoldUpdate] = []

    /// The present results of `JobSetup.check` and `JobSetup.secondCheck`.
    var isCheckFailing = false
    var isSecondCheckFailing = false
    var defect: Defect?
    /// The decree under which the job was last started.
    var jobDecree: Decree?

    private var processStates = JobProcess.allCases.map { _ in JobProcess.State() }

    subscript(process: JobProcess) -> JobProcess.State {
        get { processStates[process.rawValue] }
        set { processStates[process.rawValue] = newValue }
    }
}
