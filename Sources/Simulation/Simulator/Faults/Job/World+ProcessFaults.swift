// SPDX-License-Identifier: Apache-2.0

import Election
import JobHost
import JobRules
import Paxos

// The processes around the job die or stall: at random times by the faults `helper` and `systemd`, and
// between two actions by `halfAction` and `halfStep`. A process is absent while it is dead or stalled.

extension World {
    /// The range of time for which a fault of the job lasts.
    static let shortestJobFault = TimeSpan.milliseconds(100)
    static let longestJobFault = TimeSpan.seconds(20)
    /// systemd kills electd-switch or the guard if it stalls for longer.
    private static let watchdogTimeout = TimeSpan.seconds(2)

    /// The fault `helper`. It stops, stalls or kills one of the job's processes on this host, other than
    /// the daemon and systemd. If the job has a program, the fault may instead be a deployment, which
    /// restarts the program on every standby.
    mutating func disturbJobProcess(on host: Int, for duration: TimeSpan) {
        if jobSetup.has(.livenessProbe), faultPRNG.flipCoin() { return terminateProgram(on: host) }
        if jobSetup.has(.program), faultPRNG.flipCoin() { return deployProgram() }
        let process = faultPRNG.pick(
            from: jobSetup.processes.filter { $0 != .daemon && $0 != .systemd }
        )
        guard mayFail(process, on: host) else { return }
        if process == .electdSwitch, faultPRNG.one(in: 4) {
            // In a quarter of its faults, an administrator runs `systemctl stop electd-switch`.
            hosts[host].jobRuntime.electdSwitch.observation.isSwitchTerminating = true
            wake(process, on: host)
        } else if process != .program, faultPRNG.one(in: 3) {
            // A third of the remaining faults are stalls, and the others are deaths.
            stall(process, on: host, for: min(duration, Self.watchdogTimeout))
        } else {
            if process == .program { abandonVirtualIP(on: host) }
            kill(process, on: host, for: faultPRNG.flipCoin() ? Self.processRestartDelay : duration)
        }
    }

    /// The fault `systemd`. It spares a host whose guard is absent; see `mayFail`.
    mutating func hangSystemd(on host: Int, for duration: TimeSpan) {
        if jobSetup.usesUnits, mayFail(.systemd, on: host) {
            stall(.systemd, on: host, for: duration)
        }
    }

    /// Whether this process may fail without breaking an assumption of electd. The job is guaranteed to
    /// run at most once only while the guard works, or while both electd-switch and systemd work.
    func mayFail(_ process: JobProcess, on host: Int) -> Bool {
        let runtime = hosts[host].jobRuntime
        func works(_ process: JobProcess) -> Bool {
            !runtime[process].isDead && runtime[process].absentUntil < now
        }
        switch process {
        case .guardian:
            return works(.electdSwitch) && works(.systemd) && runtime.files.fullUntil < now
                && !runtime.electdSwitch.observation.isSwitchTerminating
        case .electdSwitch, .systemd: return works(.guardian)
        case .daemon, .program, .checker, .sidecar: return true
        }
    }

    /// Sometimes lets a process die or stall before its next action, and returns whether the fault has
    /// struck. The daemon is left untouched, because the caller carries out its crash.
    mutating func tryInterrupt(_ process: JobProcess, on host: Int, by fault: Fault) -> Bool {
        guard injectsFaults, plan.profile == .jobs, plan.has(fault) else { return false }
        guard jobPRNG.one(in: FaultOdds.interruptedAction), mayFail(process, on: host),
            tryInject(fault, on: host, "the \(process), before its next action")
        else { return false }
        guard process != .daemon else { return true }
        if jobPRNG.flipCoin() {
            let duration = jobPRNG.pickLogUniform(Self.shortestJobFault...Self.watchdogTimeout)
            stall(process, on: host, for: duration)
            // If the daemon freezes too, the lease may end before that action.
            if jobPRNG.flipCoin(), hosts[host].process?.isStarted == true { freezeDaemon(on: host) }
        } else {
            kill(process, on: host, for: Self.processRestartDelay)
        }
        return true
    }

    /// Keeps a process from running for a while. Its memory and its connections stay as they are.
    mutating func stall(_ process: JobProcess, on host: Int, for duration: TimeSpan) {
        makeAbsent(process, on: host, for: duration)
    }

    /// Lets a dead or stalled process run again only after this time. An absence is never shortened.
    private mutating func makeAbsent(_ process: JobProcess, on host: Int, for duration: TimeSpan) {
        let runtime = hosts[host].jobRuntime
        log(
            .processStalls,
            on: host,
            detail: process.rawValue,
            "the \(process) is away for \(duration)"
        )
        runtime[process].absentUntil = max(runtime[process].absentUntil, now + duration)
        wake(process, on: host)
    }

    /// Kills a process, which loses its memory and its connections, and starts again after the downtime.
    mutating func kill(_ process: JobProcess, on host: Int, for downtime: TimeSpan) {
        let runtime = hosts[host].jobRuntime
        log(.processDies, on: host, detail: process.rawValue, "the \(process) DIES")
        runtime[process].isDead = true
        makeAbsent(process, on: host, for: downtime)
        switch process {
        case .program:
            if jobSetup.has(.permanentProgram) {
                hosts[host].process?.job.control.close(JobConnection.presence)
            }
            exitProgram(on: host)
        case .sidecar:
            hosts[host].process?.job.control.close(JobConnection.sidecar)
            wake(.daemon, on: host)
        case .electdSwitch:
            runtime.electdSwitch.supervisor = nil
            runtime.electdSwitch.pendingActions = []
            runtime.electdSwitch.observation.isSwitchTerminating = false
            hosts[host].process?.job.control.close(JobConnection.switchReports)
            closeHold(on: host)
        case .guardian:
            runtime.guardRules = GuardRules()
            runtime.pendingGuardActions = []
        case .daemon, .checker, .systemd: break
        }
    }
}
