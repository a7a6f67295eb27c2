// SPDX-License-Identifier: Apache-2.0

import ElectTypes
// Two promises of docs/supervision.adoc, and the properties on which they rest. The third one, at
// least once, is in World+JobProgress.swift.

import Election
import JobRules
import Paxos

struct JobWatch {
    /// The host on which the job must continue.
    var protected: Int?
    /// When a daemon last announced a hand-over, or its end.
    var announcedAt: Moment = 0
    var progress = JobProgress()
}

extension World {
    // At most once.

    /// Without `Fence=`, electd promises nothing about a primary whose demotion fails or is late.
    func runsJob(_ host: Int) -> Bool {
        let machine = hosts[host].machine
        guard setup.usesUnits else { return machine.isCommandRunning }
        return (machine[JobSetup.service].hasProcesses && !machine.runsOnlyStop)
            || machine[JobSetup.timed].hasProcesses
            || (machine.isPrimary && !setup.set.fence.isEmpty)
    }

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

    /// Called when a leader steps down. Nothing may be left that outlasts a kill.
    func killsEndTheJob(_ host: Int) {
        require(
            hosts[host].machine[JobSetup.mount].isDown,
            host,
            "a leader steps down with a mount"
        )
    }

    /// Gates, list and markers change in the order that the guard and a hand-over rely on.
    func unitsKeepTheirOrder(before action: Supervisor.Action, on host: Int) {
        let machine = hosts[host].machine
        switch action {
        case .list(nil):
            let isOver = setup.set.leader.units.allSatisfy { !machine[$0].runs }
            require(isOver, host, "the list goes before its units")
            let isPromoted = machine.files.markers[JobSetup.promotion]?.isFinishedStart == true
            // A failed demotion cannot abort a stop of electd-switch.
            let isPlanned =
                machine.seen.hold == .letGo && machine.seen.lease != nil
                && !machine.seen.isSwitchTerminating
            let isSameEpoch =
                machine.seen.environments[.leader] == machine.files.environments[.leader]
            require(
                !(machine.isPrimary && isPromoted && isPlanned && isSameEpoch),
                host,
                "a failed demotion is ignored"
            )
        case .open(let side):
            guard side == .follower || machine.files.opening != nil else { return }
            require(machine.files.gates.isEmpty, host, "both gates are open")
            for unit in [JobSetup.service, JobSetup.timed, JobSetup.follower]
            where machine[unit].hasProcesses {
                let isCurrent = machine.environments[unit] == machine.files.environments[side]
                require(isCurrent, host, "\(unit) runs for another leader")
            }
        default: break
        }
    }

    func require(_ holds: Bool, _ host: Int, _ otherwise: String) {
        if !holds { violate("unitsKeepTheirOrder", "on \(hosts[host].node), \(otherwise)") }
    }

    // Not ended without need.

    func jobIsAskedToEnd(_ host: Int) {
        trace.record(now, host, .jobStop, 0, "the job is asked to stop")
        guard jobWatch.protected == host else { return }
        violate("jobSurvivesRipples", "\(hosts[host].node) ends the job after a short disturbance")
    }
}

extension Marker {
    fileprivate var isFinishedStart: Bool { if case .finished = self { true } else { false } }
}

extension World {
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
