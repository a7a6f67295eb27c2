// SPDX-License-Identifier: Apache-2.0

// At least once (docs/supervision.adoc).
// After the random faults, one host of most worlds stays broken. A job can
// outlive such a defect, so one last fault ends it:
//
//      faults end, ──▶ the job runs ──▶ last fault ──▶ the job runs for `settleTime`
//      defect begins
//          '─── outage ───'                 '─ outage ─'          each outage ≤ `jobBound`

import Election
import JobRules
import Paxos
import JobHost
import Placement

struct JobProgress {
    /// False once a script with its own checks has taken over.
    var isWatched = true
    /// Since when the job has been up, and where.
    var up: (host: Int, since: Moment)?
    /// How long the job has been down since the last fault.
    var outage: Moment = 0
    /// How much of that time has passed in the back-off after an aborted hand-over.
    var abortedTime: Moment = 0
    /// The longer one of the two outages.
    var longestOutage: Moment = 0
    /// `Installation.unreadyMoves` at the last fault, and its highest value since then.
    var unreadyMoves = (before: 0, most: 0)
    var badRelease: BadRelease?
    /// Whether all units have run together, and since when they could do so again on another host.
    var wasComplete = false
    var incompleteSince: Moment?
    var isLastFaultDue = false
    /// When random faults last caused a hand-over to be aborted, and the longest back-off after that.
    var abort: (at: Moment, backoff: Moment) = (0, 0)
    /// The defect of this world, and whether a service has stayed down by its own `Restart=no`.
    var defect: Machine.Defect?
    var wasLeftDown = false
    /// Why the outage may be longer than its bound.
    var excuse: Excuse?
    /// The excuses of both outages.
    var excuses: Set<Excuse> = []
    /// For each host that says that the job runs although it does not, since when.
    var wrongSince: [Int: Moment] = [:]
}

extension World {
    private static let pollInterval = second / 10
    /// After this time, no earlier fault can still end the job.
    private static let settleTime = 15 * second

    mutating func expectJob() {
        for host in hosts.indices { endJobFaults(on: host) }
        beginOutage()
        if !plan.hasOnlyTolerableFaults { addLastingFaults() }
        if setup.has(.labelWriter) {
            let heartbeat = plan.settings.heartbeat.nanoseconds
            call(.writeLabel(count: 0, period: faultDice.pick(heartbeat / 3...heartbeat * 9 / 10)))
        }
        watchJob()
    }

    mutating func beginOutage() {
        jobWatch.progress.outage = 0
        jobWatch.progress.abortedTime = 0
        jobWatch.progress.unreadyMoves = (installation.unreadyMoves, installation.unreadyMoves)
        jobWatch.progress.up = nil
        jobWatch.progress.excuse = nil
    }

    private mutating func addLastingFaults() {
        if setup.has(.badRelease) { return installBadRelease() }
        if setup.has(.twoChecks), !setup.ready.isStrict, faultDice.one(in: 2) {
            for host in hosts { host.machine.isSecondCheckFailing = true }
        }
        breakForGood(victim())
    }

    mutating func endJobFaults(on host: Int) {
        let machine = hosts[host].machine
        machine.isCheckFailing = false
        machine.fullUntil = min(machine.fullUntil, now - 1)
        machine.isSecondCheckFailing = false
        machine.dueAt = machine.dueAt.mapValues { min($0, now + Self.second) }
        for part in setup.parts {
            machine[part].absentUntil = min(machine[part].absentUntil, now - 1)
        }
        machine.dependencyFailures = 0
        if setup.definition.relation != nil { request(.start, of: JobSetup.dependency, on: host) }
        startByHand(on: host)
        wakeParts(of: host)
    }

    private mutating func breakForGood(_ host: Int) {
        guard !faultDice.one(in: 4), mayFail(.electdSwitch, on: host), !hosts[host].staysDown,
            let defect = setup.usesUnits ? faultDice.choose(Machine.Defect.allCases) : .failingCheck
        else { return }
        let machine = hosts[host].machine
        trace.record(now, host, .defect, 0, "stays broken: \(defect)")
        machine.defect = defect
        jobWatch.progress.defect = defect
        jobWatch.progress.isLastFaultDue = true
        switch defect {
        case .failingCheck: machine.isCheckFailing = true
        case .failingService: kill([JobSetup.service], on: host)
        case .busyMount: break
        case .noSwitch: end(.electdSwitch, on: host, for: Self.second)
        case .fullRun: machine.fullUntil = 1 << 60
        case .silentSystemd: stall(.systemd, on: host, for: 1 << 60)
        }
    }

    private mutating func strikeLast(_ host: Int) {
        trace.record(now, host, .jobChange, 0, "THE LAST FAULT")
        jobWatch.progress.isLastFaultDue = false
        beginOutage()
        switch faultDice.below(5) {
        case 0 where setup.usesUnits: kill([JobSetup.service], on: host)
        case 0 where setup.has(.program): deploy()
        case 1: stop(host)
        case 2:
            // The lease runs out, and the broken host may be the next leader.
            crash(host, power: false)
            queue.plan(.boot(host: host), at: now + plan.lease)
        case 3 where history.newest?.quorum.isAlone(hosts[host].node) == false:
            // A leader that hears nothing must not keep the voters bound (R17).
            for other in hosts.indices where other != host { cuts[other][host] = 1 }
            hosts[host].staysDown = true
        default: order(.transfer(to: nil), on: host)
        }
    }

    mutating func recordAbort() {
        // A wait that began during the faults may end after them.
        let limit = (setup.holdLimit + JobTimeout.killedUnits).nanoseconds
        guard injectsFaults || now < ending.faultsEndedAt + limit else { return }
        let backoff = max(jobWatch.progress.abort.backoff * 2, 2 * Self.second)
        jobWatch.progress.abort = (now, min(backoff, 60 * Self.second))
    }

    func isJobUp(_ host: Int) -> Bool {
        let machine = hosts[host].machine
        guard setup.usesUnits else { return machine.isCommandRunning && machine.exitAt == nil }
        return machine.files.gates[.leader] != nil && machine[JobSetup.service].hasProcesses
            && unitSet(of: host).leader.members.allSatisfy { machine[$0].active == .active }
    }

    mutating func watchJob() {
        guard jobWatch.progress.isWatched else { return }
        queue.plan(.watchJob, at: now + Self.pollInterval)
        if let release = jobWatch.progress.badRelease { return watch(release) }
        let host = hosts.indices.first { leads($0) && isJobUp($0) }
        if host != jobWatch.progress.up?.host { jobWatch.progress.up = host.map { ($0, now) } }
        noHostClaimsDeadJob()
        if let (host, since) = jobWatch.progress.up {
            lostUnitsReturn(on: host)
            if jobWatch.progress.isLastFaultDue, faultDice.one(in: 30) { return strikeLast(host) }
            isOver = now - since > Self.settleTime && !jobWatch.progress.isLastFaultDue
            if isOver {
                allHostsSayThatJobRuns(on: host)
                votersKnowTimerRuns(of: host)
            }
            return
        }
        if hosts.contains(where: \.machine.isLeftDown) { jobWatch.progress.wasLeftDown = true }
        countOutage()
        guard jobWatch.progress.outage > jobBound else { return }
        if let excuse = jobWatch.progress.excuse ?? presentExcuse {
            jobWatch.progress.excuse = excuse
            jobWatch.progress.excuses.insert(excuse)
            return awaitReports(of: excuse, isLate: jobWatch.progress.outage > jobBound * 2)
        }
        let bound = Span(nanoseconds: jobBound)
        violate("jobRunsAgain", "the job has run nowhere for \(bound); " + activities)
    }

    private mutating func countOutage() {
        var progress = jobWatch.progress
        progress.outage += Self.pollInterval
        progress.longestOutage = max(progress.longestOutage, progress.outage)
        if waive(.abortedHandover, if: backsOffAfterAbort) {
            progress.abortedTime += Self.pollInterval
        }
        // Moves that go on after each host has had its turn must not extend the bound.
        let moves = min(installation.unreadyMoves, progress.unreadyMoves.before + hosts.count)
        progress.unreadyMoves.most = max(progress.unreadyMoves.most, moves)
        jobWatch.progress = progress
    }

    /// The time that docs/performance.adoc states. After the faults, units need less than a second for a step.
    private var jobBound: Moment {
        let progress = jobWatch.progress
        var time = Span.seconds(5)
        // A command may ignore SIGTERM, and these units do not stop.
        if !setup.usesUnits || [.busyMount, .silentSystemd].contains(progress.defect) {
            time = time + setup.holdLimit + JobTimeout.killedUnits
        }
        if installation.hasChanged { time = time + Placement.installationGrace }
        if progress.wasLeftDown { time = time + timeToLeave(.failingService) }
        if let defect = progress.defect { time = time + timeToLeave(defect) }
        if setup.has(.badRelease), setup.usesUnits {
            let broken = possibleLeaders.count - ableHosts.count
            time = time + (timeToLeave(.failingService) + JobTimeout.unitRetry) * broken
        }
        time = time + waitBetweenMoves
        // A clock may lose a tenth.
        return bound + progress.abortedTime + time.nanoseconds * 11 / 10
    }

    /// The limits on the rate of moves to hosts that have failed before.
    private var waitBetweenMoves: Span {
        // The sidecar may be at work, so its host waits for one that is ready.
        if setup.has(.sidecar) { return Backoff.recovery.limit }
        let moves = jobWatch.progress.unreadyMoves.most
        guard moves > 0 else { return .zero }
        // The promotion is a second service, so the waits double. This is the sum of all of them.
        let hasSecondService = setup.members.contains(JobSetup.promotion)
        let doubling = Backoff(from: setup.moveAfter, to: .seconds(7200))
        return .seconds(15) + (hasSecondService ? doubling.delay(doublings: moves) : .zero)
    }

    /// From the election of a broken host until the next one leads.
    private func timeToLeave(_ defect: Machine.Defect) -> Span {
        let notice: Span =
            switch defect {
            // Its command may ignore SIGTERM, as that of the leader before it has done.
            case .failingCheck: setup.ready.interval + (setup.usesUnits ? .zero : setup.holdLimit)
            case .failingService: setup.moveAfter
            case .busyMount: .zero
            case .noSwitch, .fullRun:
                JobTimeout.switchReport + max(setup.moveAfter, silence())
            case .silentSystemd: JobTimeout.systemd + setup.holdLimit
            }
        return notice + plan.settings.lease * 2
    }

    private var backsOffAfterAbort: Bool {
        guard let leader else { return false }
        // A leader without the service must stop its address and its mount, which can fail too.
        let isUnready = hosts[leader].process?.job.control.readiness.reasons.isEmpty == false
        guard isUnready || (hasJob(leader) && !hasService(leader)) else { return false }
        let abort = jobWatch.progress.abort
        return now - abort.at < abort.backoff * 11 / 10
    }
}

extension World {
    /// Ends the world when all hosts report why the job is down.
    mutating func awaitReports(of excuse: Excuse, isLate: Bool) {
        let silent = hosts.indices.first {
            hosts[$0].process != nil && !hosts[$0].staysDown
                && !isReported(excuse, by: publishedJob(on: $0))
        }
        guard let silent else { return isOver = true }
        if isLate { violateJobState(of: silent, although: excuse.rawValue) }
    }
}
