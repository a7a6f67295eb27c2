// SPDX-License-Identifier: Apache-2.0

import Election
import JobHost
import JobRules

extension World {
    /// systemd kills electd-switch or a guard that stalls for longer.
    private static let watchdog = 2 * second

    mutating func strikeJob(_ fault: Fault, on host: Int) {
        let machine = hosts[host].machine
        let time = faultDice.pickLog(Self.second / 10...Self.second * 20)
        switch fault {
        case .helper where setup.has(.livenessProbe) && faultDice.one(in: 2):
            terminateProgram(on: host)
        case .helper where setup.has(.program) && faultDice.one(in: 2): deploy()
        case .helper:
            let parts = setup.parts.filter { $0 != .daemon && $0 != .systemd }
            guard let part = faultDice.choose(parts), mayFail(part, on: host) else { return }
            if part == .electdSwitch, faultDice.one(in: 4) {
                // `systemctl stop electd-switch`.
                machine.seen.isSwitchTerminating = true
                return schedule(part, on: host)
            }
            if part != .program, faultDice.one(in: 3) {
                return stall(part, on: host, for: min(time, Self.watchdog))
            }
            if part == .program { abandonAddress(on: host) }
            end(part, on: host, for: faultDice.one(in: 2) ? Self.second / 5 : time)
        case .check where setup.has(.twoChecks) && faultDice.one(in: 2):
            machine.isSecondCheckFailing.toggle()
        case .check: machine.isCheckFailing = !machine.isCheckFailing && faultDice.one(in: 2)
        case .systemd where setup.usesUnits && mayFail(.systemd, on: host):
            stall(.systemd, on: host, for: time)
        case .fullRun where setup.usesUnits && mayFail(.electdSwitch, on: host):
            machine.fullUntil = now + time
        case .unit where setup.usesUnits && installation.isUneven && faultDice.one(in: 4):
            toggleInstallation(on: host)
        case .unit where setup.usesUnits: disturbUnits(on: host)
        default: break
        }
    }

    /// The assumption of "at most once": the guard works, or electd-switch and systemd do.
    func mayFail(_ part: Part, on host: Int) -> Bool {
        let machine = hosts[host].machine
        func works(_ part: Part) -> Bool {
            !machine[part].isDead && machine[part].absentUntil < now
        }
        switch part {
        case .guardian:
            return works(.electdSwitch) && works(.systemd) && machine.fullUntil < now
                && !machine.seen.isSwitchTerminating
        case .electdSwitch, .systemd: return works(.guardian)
        default: return true
        }
    }

    /// Called before each action of a process. Returns whether the process has died or stalled.
    mutating func isInterrupted(_ fault: Fault, _ part: Part, on host: Int) -> Bool {
        guard injectsFaults, plan.profile == .jobs, plan.has(fault), jobDice.one(in: 30),
            mayFail(part, on: host), strikes(fault, on: host, "the \(part), before its next action")
        else { return false }
        guard part != .daemon else { return true }
        if jobDice.one(in: 2) {
            stall(part, on: host, for: jobDice.pickLog(Self.second / 10...Self.watchdog))
            // The lease may then end before the next action.
            if jobDice.one(in: 2), hosts[host].process?.isStarted == true { pause(host) }
        } else {
            end(part, on: host, for: Self.second / 5)
        }
        return true
    }

    mutating func stall(_ part: Part, on host: Int, for time: Moment) {
        let machine = hosts[host].machine
        trace.record(
            now,
            host,
            .partStalls,
            UInt64(part.rawValue),
            "the \(part) is away for \(Span(nanoseconds: time))"
        )
        machine[part].absentUntil = max(machine[part].absentUntil, now + time)
        schedule(part, on: host)
    }

    mutating func end(_ part: Part, on host: Int, for time: Moment) {
        let machine = hosts[host].machine
        trace.record(now, host, .partDies, UInt64(part.rawValue), "the \(part) DIES")
        machine[part].isDead = true
        stall(part, on: host, for: time)
        switch part {
        case .program: endProgram(host)
        case .sidecar:
            hosts[host].process?.job.control.close(Self.sidecarConnection)
            schedule(.daemon, on: host)
        case .electdSwitch:
            machine.supervisor = nil
            machine.pendingSwitchActions = []
            machine.seen.isSwitchTerminating = false

            hosts[host].process?.job.control.close(Self.reportConnection)
            letGo(host)
        case .guardian:
            machine.guardRules = GuardRules()
            machine.guardRest = []
        default: break
        }
    }
}
