// SPDX-License-Identifier: Apache-2.0

import ElectTypes
import Election
import JobRules
import Paxos

extension World {
    /// A job never starts while that of another host runs or is still ending.
    func jobsNeverOverlap(_ host: Int) {
        guard let own = hosts[host].machine.decree else { return }
        for other in hosts.indices where other != host && runsJob(other) {
            guard let theirs = hosts[other].machine.decree, theirs.cluster == own.cluster,
                !hosts[other].countsByDrift
            else { continue }
            violate(
                "jobsNeverOverlap",
                "\(hosts[host].node) starts the job under epoch \(own.epoch) while "
                    + "\(hosts[other].node) runs it under \(theirs.epoch)"
            )
        }
    }

    /// A leader may release the voters only when its job has ended.
    /// Called while the replica may release the voters.
    func handOverWaitsForJob(_ host: Int) {
        if hasAbandonedAddress(host), leads(host) {
            violate("handOverWaitsForJob", "\(hosts[host].node) does not wait for its virtual IP")
        }
        // A program that is killed by `HoldLimit=0` needs a moment.
        guard leads(host), runsJob(host), setup.usesUnits || setup.holdLimit > .zero else { return }
        violate(
            "handOverWaitsForJob",
            "\(hosts[host].node) may release the voters, and runs the job"
        )
    }

    /// Called when the daemon stops waiting for units. They must have been asked to stop.
    func handOverReachesUnits(_ host: Int) {
        let machine = hosts[host].machine
        let isStopping = hosts[host].process?.isStopping == true
        let isAlone =
            machine.stopRequest == .unattended || (isStopping && machine[.electdSwitch].isDead)
        let reader: Part = isAlone ? .guardian : .electdSwitch
        let since = max(
            jobWatch.announcedAt,
            machine[reader].absentUntil,
            machine[.systemd].absentUntil
        )
        guard leads(host), machine.files.gates[.leader] != nil, !machine[reader].isDead,
            machine[reader].next != nil, now > max(since, machine.fullUntil) + Self.second
        else { return }
        violate(
            "handOverReachesUnits",
            "\(hosts[host].node) has waited for units behind an open gate"
        )
    }

    /// A stop that has given up on units drops its lease at once.
    /// Called after a stop has given up on the units. Each renewal would delay the next leader.
    func stopGivesUpLease(_ host: Int) {
        guard let process = hosts[host].process, !process.isPaused, leads(host) else { return }
        violate(
            "stopGivesUpLease",
            "\(hosts[host].node) has given up on its units, and still leads"
        )
    }

    // Not ended without need.

    func jobIsAskedToEnd(_ host: Int) {
        trace.record(now, host, .jobStop, 0, "the job is asked to stop")
        guard jobWatch.protected == host else { return }
        violate("jobSurvivesRipples", "\(hosts[host].node) ends the job after a short disturbance")
    }

    /// electd-switch does not start a service that an administrator has stopped.
    /// Called when electd-switch starts a unit.
    func stopIsRespected(_ host: Int, against unit: UnitName) {
        let machine = hosts[host].machine
        guard machine.isStoppedByHand, [Side.leader.target, JobSetup.service].contains(unit) else {
            return
        }

        violate("stopIsRespected", "\(hosts[host].node) starts what an administrator has stopped")
    }

    /// A guard that has had its turn at the end of the lease leaves no way to open the gate.
    func gateOpensWithinLease(_ host: Int, hasLease: Bool) {
        let guardian = hosts[host].machine[.guardian]
        guard !hasLease, !guardian.isDead, guardian.absentUntil < now,
            guardian.next ?? .max > now + Self.reaction
        else { return }
        violate("gateOpensWithinLease", "\(hosts[host].node) opens the gate after its lease")
    }

    /// Under a decree with `jobs=off` no job starts, and a running one ends.
    /// Called when a host decides to start the job.
    func jobsStayOff(_ host: Int) {
        guard let decree = hosts[host].page.decree, !decree.state.settings.runsJobs else { return }
        violate("jobsStayOff", "\(hosts[host].node) starts the job by slot \(decree.slot)")
    }
}
