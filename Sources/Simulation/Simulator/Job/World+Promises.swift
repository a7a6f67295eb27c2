// SPDX-License-Identifier: Apache-2.0

// The three promises about the job in electd(7), and the properties on which they rest.

import Election
import Jobs
import Paxos

struct JobWatch {
    /// The host on which the job must continue.
    var protected: Int?
    var longestStall: Moment = 0
    /// When a daemon last announced a hand-over, or its end.
    var announcedAt: Moment = 0
    /// Since when the job has been up after the last fault, and where.
    var up: (host: Int, since: Moment)?
}

extension World {
    // At most once.

    /// Without `Fence=`, electd promises nothing about a primary whose demotion fails or is late.
    func runsJob(_ host: Int) -> Bool {
        let machine = hosts[host].machine
        guard setup.hasUnits else { return machine.isCommandRunning }
        return machine[JobSetup.service].hasProcesses || machine[JobSetup.timed].hasProcesses
            || (machine.isPrimary && !setup.set.fence.isEmpty)
    }

    mutating func jobStarts(_ host: Int) {
        let machine = hosts[host].machine
        guard let decree = hosts[host].page.decree ?? machine.decree else { return }
        trace.note(now, host, 61, decree.epoch, "the job starts under epoch \(decree.epoch)")
        if !setup.hasUnits, machine.decree?.epoch == decree.epoch { jobsEnded += 1 }
        machine.decree = decree
        jobsNeverOverlap(host)
    }

    mutating func jobsNeverOverlap(_ host: Int) {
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

    /// Called when the replica learns that it may release the voters.
    mutating func handOverWaitsForJob(_ host: Int) {
        // A program that is killed by `HoldLimit=0` needs a moment.
        guard leads(host), runsJob(host), setup.hasUnits || setup.holdLimit > .zero else { return }
        violate(
            "handOverWaitsForJob",
            "\(hosts[host].node) may release the voters, and runs the job"
        )
    }

    /// Called when the daemon stops waiting for units. They must have been asked to stop.
    mutating func handOverReachesUnits(_ host: Int) {
        let machine = hosts[host].machine
        let isStopping = hosts[host].process?.isStopping == true
        let reader: Part = isStopping && machine[.companion].isDead ? .guardian : .companion
        let since = max(
            jobWatch.announcedAt,
            machine[reader].absentUntil,
            machine[.systemd].absentUntil
        )
        guard leads(host), machine.files.grants[.leader] != nil, !machine[reader].isDead,
            machine[reader].next != nil, now > max(since, machine.fullUntil) + Self.second
        else { return }
        violate(
            "handOverReachesUnits",
            "\(hosts[host].node) has waited for units behind an open gate"
        )
    }

    mutating func unitsKeepTheirOrder(before action: Supervisor.Action, on host: Int) {
        let machine = hosts[host].machine
        switch action {
        case .list(nil):
            let isOver = setup.set.leader.units.allSatisfy { !machine[$0].runs }
            require(isOver, host, "the list goes before its units")
            let isPromoted = machine.files.markers[JobSetup.promotion]?.isFinishedStart == true
            let isPlanned = machine.seen.hold == .letGo && machine.seen.lease != nil
            let isSameEpoch =
                machine.seen.environments[.leader] == machine.files.environments[.leader]
            require(
                !(machine.isPrimary && isPromoted && isPlanned && isSameEpoch),
                host,
                "a failed demotion is ignored"
            )
        case .open(let side):
            guard side == .follower || machine.files.opening != nil else { return }
            require(machine.files.grants.isEmpty, host, "both gates are open")
            for unit in [JobSetup.service, JobSetup.timed, JobSetup.follower]
            where machine[unit].hasProcesses {
                let isCurrent = machine.environments[unit] == machine.files.environments[side]
                require(isCurrent, host, "\(unit) runs for another leader")
            }
        default: break
        }
    }

    mutating func require(_ holds: Bool, _ host: Int, _ otherwise: String) {
        if !holds { violate("unitsKeepTheirOrder", "on \(hosts[host].node), \(otherwise)") }
    }

    mutating func rest(_ part: Part, on host: Int, until deadline: Instant) {
        guard deadline <= local(host) else { return schedule(part, on: host, by: deadline) }
        violate("hostsComeToRest", "the \(part) of \(hosts[host].node) has a deadline in the past")
    }

    // Not ended without need.

    mutating func jobIsAskedToEnd(_ host: Int) {
        trace.note(now, host, 60, 0, "the job is asked to stop")
        guard jobWatch.protected == host else { return }
        if isKnownGap(endingJobOn: host) {
            jobWatch.protected = nil
        } else {
            violate(
                "jobSurvivesRipples",
                "\(hosts[host].node) ends the job after a short disturbance"
            )
        }
    }

    // At least once.

    func isJobUp(_ host: Int) -> Bool {
        let machine = hosts[host].machine
        guard setup.hasUnits else { return machine.isCommandRunning && machine.exitAt == nil }
        return machine.files.grants[.leader] != nil && machine[JobSetup.service].hasProcesses
            && setup.members.allSatisfy { machine[$0].active == "active" }
    }

    /// The time that electd(7) states. Its two minutes are the pause after a hand-over that was
    /// called off, and the longest wait after a relapse of a check.
    private var jobBound: Moment {
        bound + (setup.holdLimit + setup.moveAfter * 11 + .seconds(120)).nanoseconds
            + Self.unitTimeout * 2
    }

    mutating func expectJob() {
        endJobFaults()
        watchJob()
    }

    /// The world ends when the job has been up for so long that no earlier fault can still end it.
    mutating func watchJob() {
        let host = hosts.indices.first { leads($0) && isJobUp($0) }
        if host != jobWatch.up?.host { jobWatch.up = host.map { ($0, now) } }
        if let since = jobWatch.up?.since {
            isOver = now - since > 25 * Self.second
        } else if now > (calmSince ?? now) + jobBound {
            isOver = true
            if isJobPossible, !isKnownGapOfLeader {
                violate("jobRunsAgain", "the job runs nowhere; " + activities)
            }
        }
        queue.plan(.watchJob, at: now + Self.second)
    }

    /// Whether the conditions of the promise hold.
    private var isJobPossible: Bool {
        let able = hosts.filter { host in
            !host.staysDown && host.machine.defect == nil
                && history.newest?.state.member(host.node)?.mayLead == true
        }
        guard isElectable, !able.isEmpty else { return false }
        guard let leader, setup.hasUnits else { return true }
        let machine = hosts[leader].machine
        // A unit that cannot be ended is reported instead.
        if machine.defect == .busyMount,
            machine.seen.states.contains(where: { $0.kind == .stopping })
        {
            return false
        }
        // The settings keep a dead job here: a clean exit with `Restart=no`, or nowhere to move.
        if machine.isLeftDown, machine[JobSetup.service].result == "success" { return false }
        let canMove = setup.moveAfter > .zero && able.contains { $0.index != leader }
        return canMove || !(machine.isLeftDown || machine.defect == .failingService)
    }
}

extension Marker {
    fileprivate var isFinishedStart: Bool { if case .finished = self { true } else { false } }
}
