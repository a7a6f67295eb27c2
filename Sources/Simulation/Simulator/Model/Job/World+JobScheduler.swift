// SPDX-License-Identifier: Apache-2.0

import Election
import JobRules
import Paxos

// The scheduler of the job's processes. Each one sleeps until its next deadline, or until another process
// changes something that it watches.

extension World {
    /// The time that a process needs to react to a change.
    static let reactionTime = TimeSpan.microseconds(50)
    /// How long systemd waits before it restarts one of these processes.
    static let processRestartDelay = TimeSpan.milliseconds(200)

    /// Lets the process run at the given moment, or else as soon as it can react, if the job has
    /// such a process. A wake-up that is already set for an earlier moment is kept. An absent
    /// process runs only once its absence has ended.
    mutating func wake(_ process: JobProcess, on host: Int, at requested: Moment? = nil) {
        guard plan.hasJobs, jobSetup.processes.contains(process) else { return }
        let runtime = hosts[host].jobRuntime
        let moment = max(requested ?? now + Self.reactionTime, now, runtime[process].absentUntil)
        if let earlier = runtime[process].wakesAt, earlier <= moment { return }
        runtime[process].wakesAt = moment
        queue.schedule(.runJobProcess(process, host: host), at: moment)
    }

    mutating func wakeAllProcesses(on host: Int) {
        for process in jobSetup.processes { wake(process, on: host, at: now) }
    }

    /// Lets the process sleep until a time on its host's clock. A deadline in the past is a violation,
    /// because the real process would spin.
    mutating func sleep(_ process: JobProcess, on host: Int, until deadline: Instant) {
        if deadline <= localTime(on: host) {
            let node = hosts[host].node
            violate(.hostsComeToRest, "the \(process) of \(node) has a deadline in the past")
        } else if deadline != .never {
            wake(process, on: host, at: hosts[host].clock.moment(of: deadline))
        }
    }

    /// Runs the process if this is still the moment of its wake-up, and restarts it if it was dead.
    /// If it is still absent or cannot start, it gets a later wake-up instead.
    mutating func run(_ process: JobProcess, on host: Int) {
        let runtime = hosts[host].jobRuntime
        guard runtime[process].wakesAt == now else { return }
        runtime[process].wakesAt = nil
        guard runtime[process].absentUntil <= now else { return wake(process, on: host) }
        if runtime[process].isDead {
            guard canStart(process, on: host) else {
                return wake(process, on: host, at: now + Self.processRestartDelay)
            }
            runtime[process].isDead = false
            log(.processStarts, on: host, detail: process.rawValue, "the \(process) starts")
        }
        switch process {
        case .daemon: stepJobControl(on: host)
        case .program: runProgram(on: host)
        case .electdSwitch: runSwitch(on: host)
        case .guardian: runGuard(on: host)
        case .checker: runChecker(on: host)
        case .systemd: runSystemd(on: host)
        case .sidecar: runSidecar(on: host)
        }
    }

    private func canStart(_ process: JobProcess, on host: Int) -> Bool {
        guard isSystemdResponsive(on: host) else { return false }
        guard process == .electdSwitch else { return true }
        // electd-switch begins by writing a file, and `After=electd.service` makes its start wait for
        // a stop of electd.
        let runtime = hosts[host].jobRuntime
        return runtime.defect != .noSwitch && runtime.files.fullUntil <= now
            && hosts[host].process?.isStopping != true
    }
}
