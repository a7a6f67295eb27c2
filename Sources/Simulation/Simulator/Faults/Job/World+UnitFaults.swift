// SPDX-License-Identifier: Apache-2.0

import ElectTypes
import Election
import JobHost
import JobRules

extension World {
    mutating func disturbUnits(on host: Int) {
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
}

// An administrator stops the service, and later starts it again.

extension World {
    /// `systemctl stop`, when the job runs and electd-switch has seen that.
    mutating func stopByHand(on host: Int) {
        let machine = hosts[host].machine
        let units = [Side.leader.target, JobSetup.service]
        guard isJobUp(host), systemdAnswers(host), !machine[.electdSwitch].isDead,
            machine.pendingSwitchActions.isEmpty, machine.seen.isCurrent,
            machine.seen.files.gates == machine.files.gates,
            units.allSatisfy({ machine.seen[$0] == machine[$0] && machine[$0].queuedJob == nil }),
            machine[Side.leader.target].active == .active
        else { return }
        trace.record(now, host, .manualStop, 0, "an administrator stops the service")
        machine.isStoppedByHand = true
        machine.awaitsStartByHand = true
        request(.stop, of: JobSetup.service, on: host)
    }

    mutating func startByHand(on host: Int) {
        let machine = hosts[host].machine
        guard machine.awaitsStartByHand, machine.files.gates[.leader] != nil, hasJob(host) else {
            return
        }
        machine.isStoppedByHand = false
        machine.awaitsStartByHand = false
        machine.queue(.start, for: JobSetup.service)
        machine.dueAt[JobSetup.service] = machine.dueAt[JobSetup.service] ?? now
        schedule(.systemd, on: host)
    }

    mutating func crashDependency(on host: Int, failingStarts: Int) {
        hosts[host].machine.dependencyFailures = failingStarts
        kill([JobSetup.dependency], on: host)
    }
}
