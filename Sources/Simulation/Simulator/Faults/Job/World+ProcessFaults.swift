// SPDX-License-Identifier: Apache-2.0

import Election
import JobHost
import JobRules
import Paxos

// The faults `helper`, `halfAction` and `systemd`: the processes around the job die or stall.

extension World {
    /// The range of time for which a fault of the job lasts.
    static let shortestJobFault = Span.milliseconds(100)
    static let longestJobFault = Span.seconds(20)
    /// systemd kills electd-switch or the guard if it stalls for longer.
    private static let watchdogTimeout = Span.seconds(2)

    mutating func disturbJobProcess(on host: Int, for duration: Span) {
        if setup.has(.livenessProbe), faultDice.one(in: 2) { return terminateProgram(on: host) }
        if setup.has(.program), faultDice.one(in: 2) { return deployProgram() }
        let process = faultDice.pick(
            from: setup.processes.filter { $0 != .daemon && $0 != .systemd }
        )
        guard mayFail(process, on: host) else { return }
        if process == .electdSwitch, faultDice.one(in: 4) {
            // An administrator runs `systemctl stop electd-switch`.
            hosts[host].machine.electdSwitch.observation.isSwitchTerminating = true
            wake(process, on: host)
        } else if process != .program, faultDice.one(in: 3) {
            stall(process, on: host, for: min(duration, Self.watchdogTimeout))
        } else {
            if process == .program { abandonVirtualIP(on: host) }
            kill(process, on: host, for: faultDice.one(in: 2) ? Self.processRestartDelay : duration)
        }
    }

    mutating func silenceSystemd(on host: Int, for duration: Span) {
        if setup.usesUnits, mayFail(.systemd, on: host) { stall(.systemd, on: host, for: duration) }
    }

    /// electd promises that the job runs at most once only if the guard works, or else electd-switch
    /// and systemd do. Returns whether that still holds after a failure of this process.
    func mayFail(_ process: JobProcess, on host: Int) -> Bool {
        let machine = hosts[host].machine
        func works(_ process: JobProcess) -> Bool {
            !machine[process].isDead && machine[process].absentUntil < now
        }
        switch process {
        case .guardian:
            return works(.electdSwitch) && works(.systemd) && machine.files.fullUntil < now
                && !machine.electdSwitch.observation.isSwitchTerminating
        case .electdSwitch, .systemd: return works(.guardian)
        case .daemon, .program, .checker, .sidecar: return true
        }
    }

    /// Lets a process die or stall before its next action, and returns whether it did. For the daemon,
    /// the caller carries out the crash.
    mutating func tryInterrupt(_ process: JobProcess, on host: Int, by fault: Fault) -> Bool {
        guard injectsFaults, plan.profile == .jobs, plan.has(fault), jobDice.one(in: 30),
            mayFail(process, on: host),
            tryInject(fault, on: host, "the \(process), before its next action")
        else { return false }
        guard process != .daemon else { return true }
        if jobDice.one(in: 2) {
            stall(
                process,
                on: host,
                for: jobDice.pickLog(Self.shortestJobFault...Self.watchdogTimeout)
            )
            // If the daemon pauses too, the lease may end before that action.
            if jobDice.one(in: 2), hosts[host].process?.isStarted == true { pauseDaemon(on: host) }
        } else {
            kill(process, on: host, for: Self.processRestartDelay)
        }
        return true
    }

    mutating func stall(_ process: JobProcess, on host: Int, for duration: Span) {
        let machine = hosts[host].machine
        log(
            .processStalls,
            on: host,
            detail: process.rawValue,
            "the \(process) is away for \(duration)"
        )
        machine[process].absentUntil = max(machine[process].absentUntil, now + duration)
        wake(process, on: host)
    }

    /// Kills a process, which loses its memory and its connections, and starts again after the downtime.
    mutating func kill(_ process: JobProcess, on host: Int, for downtime: Span) {
        let machine = hosts[host].machine
        log(.processDies, on: host, detail: process.rawValue, "the \(process) DIES")
        machine[process].isDead = true
        stall(process, on: host, for: downtime)
        switch process {
        case .program: exitProgram(on: host)
        case .sidecar:
            hosts[host].process?.job.control.close(JobConnection.sidecar)
            wake(.daemon, on: host)
        case .electdSwitch:
            machine.electdSwitch.supervisor = nil
            machine.electdSwitch.pendingActions = []
            machine.electdSwitch.observation.isSwitchTerminating = false
            hosts[host].process?.job.control.close(JobConnection.switchReports)
            closeHold(on: host)
        case .guardian:
            machine.guardRules = GuardRules()
            machine.pendingGuardActions = []
        case .daemon, .checker, .systemd: break
        }
    }
}
