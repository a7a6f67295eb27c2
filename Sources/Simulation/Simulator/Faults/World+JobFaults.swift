// SPDX-License-Identifier: Apache-2.0

import Election
import JobRules
import JobHost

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

    private mutating func disturbUnits(on host: Int) {
        let machine = hosts[host].machine
        let promotion = JobSetup.promotion
        switch faultDice.below(6) {
        case 0: kill([JobSetup.service], on: host, by: faultDice.choose(Death.allCases) ?? .crash)
        case 1 where machine[promotion].active == .active && machine[promotion].queuedJob == nil:
            request(.restart, of: promotion, on: host)
        // A reload erases the result of a demotion.
        case 2 where machine[promotion].lastStart.hasBegun:
            machine[promotion].lastStart.isUndone = false
        case 3: stopByHand(on: host)
        case 4 where setup.definition.relation != nil:
            guard let job = faultDice.choose([QueuedJob.start, .stop, nil]) ?? nil else {
                return crashDependency(on: host, failingStarts: faultDice.below(3))
            }
            request(job, of: JobSetup.dependency, on: host)
        default:
            // Administrators and timers start units on any host.
            let units = setup.set.leader.units + setup.set.follower.units
            guard let unit = faultDice.choose(units) else { return }
            if unit == JobSetup.service { machine.isStoppedByHand = false }
            request(.start, of: unit, on: host)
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

    /// The shortest time between two tolerable faults, so that they do not add up.
    var tolerableFaultInterval: Moment { min(plan.lease * 6, plan.lease + 5 * Self.second) }

    /// One disturbance that must end no job.
    mutating func injectTolerableFault() {
        guard let host = leader, isJobUp(host), let process = hosts[host].process,
            now > 5 * Self.second
        else { return }
        jobWatch.protected = host
        let trip = Span(nanoseconds: plan.delay.upperBound * 2)
        // The silence is measured on the host's clock, which may gain a tenth.
        let silence = self.silence(roundTrip: trip).nanoseconds * 9 / 10
        let time = faultDice.one(in: 2) ? silence : faultDice.pick(silence / 2...silence)
        switch faultDice.below(6) {
        case 0: cut(hosts.indices.flatMap { [host * 256 + $0, $0 * 256 + host] }, for: time)
        case 1:
            process.isPaused = true
            queue.plan(.wake(host: host, run: process.run), at: now + time)
            for part in setup.parts where part != .daemon {
                // The checker must run a command before it has news.
                stall(part, on: host, for: part == .checker ? time + Self.second / 10 : time)
            }
        case 2:
            // The next run needs the rest of the silence for its disk and its sessions.
            crash(host, power: false)
            queue.plan(.boot(host: host), at: now + min(time / 4, Self.second / 5))
        case 3 where setup.usesUnits: stall(.systemd, on: host, for: time)
        case 4:
            let loss = min(Span(nanoseconds: time), Readiness.carrierLimit * 9 / 10)
            process.job.control.readiness
                .record(
                    Readiness.addressName,
                    failure: "no carrier",
                    for: loss,
                    from: 0,
                    at: local(host)
                )
            schedule(.daemon, on: host)
        default:
            let parts = setup.parts.filter { [.electdSwitch, .guardian, .checker].contains($0) }
            if let part = faultDice.choose(parts) { end(part, on: host, for: Self.second / 5) }
        }
    }
}
