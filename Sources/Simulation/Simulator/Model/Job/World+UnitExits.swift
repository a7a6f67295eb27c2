// SPDX-License-Identifier: Apache-2.0

import Election
import JobRules
import JobTypes
import Paxos

// What happens when the processes of a unit die, and whether systemd then restarts the unit.

extension SubState {
    /// The model's own state for a unit whose processes have died before systemd has noticed.
    static let killed = other("killed")
}

/// How the processes of a unit end although nobody has asked systemd to stop it.
enum UnitDeath: CaseIterable {
    case crash
    case cleanExit
    /// systemd counts a daemon's death by SIGTERM or SIGHUP as a success.
    case signal
}

extension World {
    /// `RestartSec=`.
    private static let unitRestartDelay = TimeSpan.seconds(1)

    /// The kernel ends the processes at once, and systemd notices that in its next step.
    mutating func killUnits(_ units: [UnitName], on host: Int, by death: UnitDeath = .crash) {
        let systemd = hosts[host].jobRuntime.systemd
        for unit in units where systemd[unit].hasProcesses {
            systemd[unit].hasProcesses = false
            wake(.electdSwitch, on: host)
            guard !systemd[unit].isDown else { continue }
            log(.unitDies, on: host, "\(unit) has lost its processes")
            let isSuccess =
                death == .cleanExit || (death == .signal && !jobSetup.units[unit].isOneshot)
            systemd[unit].result = isSuccess ? .success : .signal
            systemd[unit].mainExit = death == .cleanExit ? .clean : .signal
            systemd[unit].sub = .killed
            systemd.nextStepAt[unit] = now
            wake(.systemd, on: host)
        }
    }

    /// Handles a unit whose processes have ended by themselves or were killed, or whose start has
    /// failed. Apart from an init script, the unit goes down, and may then be restarted.
    mutating func handleExit(of unit: UnitName, on host: Int) {
        let systemd = hosts[host].jobRuntime.systemd
        let state = systemd[unit]
        if unit == JobSetup.service, jobSetup.definition.kind == .script, state.active == .active {
            // systemd does not follow the processes of an init script, so the unit stays active.
            systemd[unit].sub = .exited
            systemd[unit].result = .success
            return
        }
        let wasStopping = state.queuedJob == .stop || state.active == .deactivating
        systemd[unit].active = state.result == .success ? .inactive : .failed
        systemd[unit].sub = .dead
        systemd[unit].hasEndedItself = !wasStopping
        guard !wasStopping else { return }
        if state.active == .activating { systemd[unit].queuedJob = nil }
        if unit == JobSetup.dependency { stopBoundService(on: host) }
        applyRestartPolicy(to: unit, after: state, on: host)
    }

    /// Schedules an automatic restart if `Restart=` asks for one after such an exit. Otherwise it
    /// notes for the checks whether the service is meant to stay down.
    private func applyRestartPolicy(to unit: UnitName, after state: UnitState, on host: Int) {
        let systemd = hosts[host].jobRuntime.systemd
        let policy = unit == JobSetup.dependency ? .onFailure : jobSetup.units[unit].restart
        if policy == .always || (policy == .onFailure && state.result != .success) {
            systemd[unit].active = .activating
            systemd[unit].sub = .autoRestart
            systemd.nextStepAt[unit] = now + Self.unitRestartDelay
        } else if unit == JobSetup.service {
            systemd.isServiceLeftDown = policy == .no || state.mainExit == .clean
        }
    }
}
