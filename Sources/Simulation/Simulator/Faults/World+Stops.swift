// SPDX-License-Identifier: Apache-2.0

// An administrator stops the service, and later starts it again.

import ElectTypes
import JobRules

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
}
