// SPDX-License-Identifier: Apache-2.0

import Election
import JobRules

// systemd, and the control groups of the kernel. Jobs run late and in any order.
//
//      inactive, failed ── start, if the gate is open ──▶ activating ──▶ active
//             ▲                                               ▲            │ dies
//             └───────── deactivating ◀── stop                └─ auto-restart, or see `endUnasked`

extension SubState {
    /// The model's own state for a unit whose processes have died before systemd has noticed.
    static let killed = other("killed")
}

extension World {
    /// How the processes of a unit end without a stop job.
    enum Death: CaseIterable {
        case crash, cleanExit
        /// systemd calls a daemon's death by SIGTERM or SIGHUP a success.
        case signal
    }

    func systemdAnswers(_ host: Int) -> Bool { hosts[host].machine[.systemd].absentUntil <= now }

    /// A silent systemd reads the request later, or loses it with the connection.
    mutating func request(_ job: QueuedJob, of unit: UnitName, on host: Int, alone: Bool = false) {
        guard systemdAnswers(host) || jobDice.one(in: 2) else { return }
        let machine = hosts[host].machine
        let installed = unitSet(of: host).leader.units
        for one in [unit] + (alone ? [] : setup.set[unit].needs)
        where (hasJob(host) && installed.contains(one)) || !setup.set.leader.units.contains(one) {
            let state = machine[one]
            if state.queuedJob == nil,
                job == .start ? state.active == .active : state.isDown
            {
                continue
            }
            machine.queue(job, for: one)
            if one == JobSetup.dependency {
                passOn(job, on: host)
                let service = machine[JobSetup.service]
                if job == .stop, service.queuedJob == .stop, machine.supervisor == nil {
                    machine.runWithMissedStop = service.startAttemptedAt
                }
            }
            let isBusy = state.active == .deactivating || (job == .start && !state.isDown)
            if !isBusy || machine.dueAt[one] == nil {
                machine.dueAt[one] = now + duration(on: host)
            }
        }
        schedule(.systemd, on: host)
    }

    /// The kernel does this at once, and systemd notices it later.
    mutating func kill(_ units: [UnitName], on host: Int, by death: Death = .crash) {
        let machine = hosts[host].machine
        for unit in units where machine[unit].hasProcesses {
            machine[unit].hasProcesses = false
            schedule(.electdSwitch, on: host)
            guard !machine[unit].isDown else { continue }
            trace.record(now, host, .unitDies, 0, "\(unit) has lost its processes")
            let isSuccess = death == .cleanExit || (death == .signal && !setup.set[unit].isOneshot)
            machine[unit].result = isSuccess ? .success : .signal
            machine[unit].mainExit = death == .cleanExit ? .clean : .signal
            machine[unit].sub = .killed
            machine.dueAt[unit] = now
            schedule(.systemd, on: host)
        }
    }

    mutating func runSystemd(_ host: Int) {
        let machine = hosts[host].machine
        for unit in machine.dueAt.filter({ $1 <= now }).keys.sorted() {
            machine.dueAt[unit] = nil
            let before = machine[unit]
            advance(unit, on: host)
            let state = machine[unit]
            if before.active == .active, state.active != .active {
                machine[unit].leftAt = UInt64(now)
            }
            if !before.isDown, state.isDown { machine[unit].downAt = UInt64(now) }
            machine.announce(unit)
            if state.queuedJob == nil {
                machine.endJob(
                    of: unit,
                    result: before.queuedJob == .stop || !state.isDown ? .done : .failed
                )
            }
            machine[unit].lastStart.isComplete = state.sub == .exited
            machine[unit].lastStart.isOver = state.isDown
            trace.record(
                now,
                host,
                .unitState,
                0,
                "\(unit) is \(state.active) \(state.sub) \(state.queuedJob?.rawValue ?? "")"
            )
            if machine.dueAt[unit] == nil, state.queuedJob != nil { machine.dueAt[unit] = now + 1 }
            schedule(.electdSwitch, on: host)
        }
        if let next = machine.dueAt.values.min() { schedule(.systemd, on: host, at: next) }
    }
}
