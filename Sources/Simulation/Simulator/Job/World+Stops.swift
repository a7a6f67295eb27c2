// SPDX-License-Identifier: Apache-2.0

// An administrator stops the service, and the checks on what the companion may start.

import ElectTypes
import JobRules

extension World {
    /// `systemctl stop`, when the job runs and the companion has seen that.
    mutating func stopByHand(on host: Int) {
        let machine = hosts[host].machine
        let units = [Side.leader.target, JobSetup.service]
        guard isJobUp(host), systemdAnswers(host), !machine[.companion].isDead,
            machine.companionRest.isEmpty, machine.seen.isCurrent,
            machine.seen.files.gates == machine.files.gates,
            units.allSatisfy({ machine.seen[$0] == machine[$0] && machine[$0].job == nil }),
            machine[Side.leader.target].active == .active
        else { return }
        trace.record(now, host, 50, 0, "an administrator stops the service")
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

    /// Called when the companion starts a unit.
    mutating func stopIsRespected(_ host: Int, against unit: UnitName) {
        let machine = hosts[host].machine
        guard machine.isStoppedByHand, [Side.leader.target, JobSetup.service].contains(unit) else {
            return
        }

        violate("stopIsRespected", "\(hosts[host].node) starts what an administrator has stopped")
    }

    /// A guard that has had its turn at the end of the lease leaves no way to open the gate.
    mutating func gateOpensWithinLease(_ host: Int, hasLease: Bool) {
        let guardian = hosts[host].machine[.guardian]
        guard !hasLease, !guardian.isDead, guardian.absentUntil < now,
            guardian.next ?? .max > now + Self.reaction
        else { return }
        violate("gateOpensWithinLease", "\(hosts[host].node) opens the gate after its lease")
    }
}
