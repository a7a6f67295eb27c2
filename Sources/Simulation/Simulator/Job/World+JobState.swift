// SPDX-License-Identifier: Apache-2.0

// Hosts that lack the job, and the state of the job that every host publishes.

import Election
import JobRules
import Paxos

/// The hosts that have the job. In a third of the worlds with units, some lack it.
struct Installation {
    let isUneven: Bool
    fileprivate var lacking: Set<Int> = []
    /// With `JobFeature.differentUnits`, the hosts that lack one part of the job.
    fileprivate var withoutAddress: Set<Int> = []
    fileprivate var withoutService: Set<Int> = []
    fileprivate(set) var hasChanged = false
    fileprivate var epoch: UInt64 = 0
    /// Whether an operator has named the leader of that epoch.
    fileprivate(set) var isNamed = false

    init(_ plan: Plan) {
        var dice = Dice(seed: plan.seed, 21)
        isUneven = plan.profile == .jobs && !plan.has(.ripple) && dice.one(in: 3)
        if isUneven { lacking = Set((0..<plan.hosts).filter { _ in dice.one(in: 3) }) }
        for host in 0..<plan.hosts where !plan.has(.ripple) {
            switch dice.below(6) {
            case 0, 1: withoutAddress.insert(host)
            case 2 where host > 0 && !isUneven: withoutService.insert(host)
            default: break
            }
        }
    }
}

extension World {
    func hasJob(_ host: Int) -> Bool { setup.usesUnits && !installation.lacking.contains(host) }

    func hasService(_ host: Int) -> Bool {
        hasJob(host) && !(setup.has(.differentUnits) && installation.withoutService.contains(host))
    }

    func unitSet(of host: Int) -> UnitSet {
        guard hasJob(host) else { return setup.setWithoutJob }
        guard hasService(host) else { return setup.setWithoutService }
        return installation.withoutAddress.contains(host) ? setup.setWithoutAddress : setup.set
    }

    /// Installs or removes the job while the companion does not act for a leader.
    mutating func toggleInstallation(on host: Int) {
        let machine = hosts[host].machine
        guard machine.files.listed == nil, machine.companionRest.isEmpty else { return }
        installation.lacking.formSymmetricDifference([host])
        trace.record(now, host, 49, 0, hasJob(host) ? "the job is installed" : "the job is removed")
        installation.hasChanged = true
        wakeParts(of: host)
    }

    /// Returns false if the report has changed, and /run is full.
    mutating func writeUnitReport(_ host: Int) -> Bool {
        let machine = hosts[host].machine
        guard machine.seen.isCurrent else { return true }
        let hasTimer = setup.has(.persistentTimer) && hasService(host)
        let lastRuns = hasTimer ? [JobSetup.timer: machine.timerFiredAt] : [:]
        let report = UnitReport(
            machine.seen.targetLine + machine.seen.states
                + machine.seen.memberLines(lastRuns: lastRuns) + machine.failures.lines
        )
        guard report != machine.unitReport else { return true }
        guard machine.fullUntil <= now else { return false }
        machine.unitReport = report
        schedule(.daemon, on: host)
        return true
    }

    mutating func recordEpoch() {
        guard plan.profile == .jobs, let state = history.newest?.state,
            state.epoch != installation.epoch
        else { return }
        installation.epoch = state.epoch
        installation.isNamed =
            state.cause == .transfer && state.initiator.memberName != nil
        if installation.isNamed { jobWatch.progress.wasComplete = false }
    }

    func hasAllUnits(_ host: Int) -> Bool {
        unitSet(of: host).leader.members.count == setup.members.count
    }

    /// Called at each poll while the job is up. A part that has run after the faults must not stay
    /// lost beside a ready host that has it.
    mutating func lostUnitsReturn(on leader: Int) {
        guard setup.has(.differentUnits) else { return }
        if hasAllUnits(leader) { jobWatch.progress.wasComplete = true }
        let isAvailable = ableHosts.contains {
            hasAllUnits($0.index) && $0.process?.jobs.readiness.reasons.isEmpty == true
        }
        let isDue =
            jobWatch.progress.wasComplete && !hasAllUnits(leader) && isAvailable
            && hosts[leader].machine.defect == nil
        let since = jobWatch.progress.incompleteSince ?? now
        jobWatch.progress.incompleteSince = isDue ? since : nil
        if isDue, now - since > 5 * Self.second + plan.lease * 2 {
            violate("lostUnitsReturn", "\(hosts[leader].node) keeps the job without its address")
        }
    }

    private func publishedJob(on host: Int) -> JobState? {
        let clock = local(host)
        return hosts[host].process?.inspect { $0.jobState(at: clock) }
    }

    private mutating func violateJobState(of host: Int, although fact: String) {
        let said = publishedJob(on: host).map { "\($0.kind) \($0.unit)" } ?? "nothing"
        violate("jobStateIsTrue", "\(fact), and \(hosts[host].node) says \(said)")
    }

    /// Called when the job has been up for long. A broken leader may not know that.
    mutating func allHostsSayThatJobRuns() {
        for host in hosts.indices {
            guard let kind = publishedJob(on: host)?.kind, kind != .running else { continue }
            if kind == .unknown, let leader, hosts[leader].machine.defect != nil { continue }
            violateJobState(of: host, although: "the job runs")
        }
    }

    /// Called at the same time. The next leader would repeat a run that it does not know.
    mutating func votersKnowTimerRuns(of leader: Int) {
        guard let run = hosts[leader].machine.timerRuns.first else { return }
        for host in ableHosts where host.process?.isStarted == true {
            if host.machine.timerRuns.contains(where: { $0.time >= run.time }) { continue }
            violate("votersKnowTimerRuns", "\(host.node) has missed the last run of the timer")
        }
    }

    /// Called at each poll after the faults. A follower believes a silent leader until its lease ends.
    mutating func noHostClaimsDeadJob() {
        guard let leader, hosts[leader].process?.isStarted == true,
            hosts[leader].process?.inspect({ $0.proposers.isEmpty }) == false,
            hasService(leader) || !hasJob(leader),
            setup.usesUnits ? !isJobUp(leader) : !runsJob(leader)
        else { return jobWatch.progress.wrongSince = [:] }
        let notice: Span =
            switch hosts[leader].machine.defect {
            case .silentSystemd: JobTimeout.systemd
            case .noCompanion, .fullRun: JobTimeout.companionReport
            default: .zero
            }
        let limit = (notice + plan.settings.heartbeat).nanoseconds * 11 / 10 + Self.second
        for host in hosts.indices {
            let since = jobWatch.progress.wrongSince[host] ?? now
            let isWrong = publishedJob(on: host)?.kind == .running
            jobWatch.progress.wrongSince[host] = isWrong ? since : nil
            if isWrong, now - since > limit { violateJobState(of: host, although: "no job runs") }
        }
    }

    /// Called when a hand-over is aborted. The hosts must have named a mount that has held it up.
    mutating func busyMountIsNamed(_ leader: Int) {
        let machine = hosts[leader].machine
        guard machine.defect == .busyMount, let calmSince, calmSince < jobWatch.announcedAt,
            now - jobWatch.announcedAt > Self.second * 3,
            setup.set.leader.units.filter({ !machine[$0].hasEnded }) == [JobSetup.mount]
        else { return }
        for host in hosts.indices {
            guard let state = publishedJob(on: host), state.reason != JobState.cannotEnd,
                !isReported(.busyMount, by: state)
            else { continue }
            violateJobState(of: host, although: Excuse.busyMount.rawValue)
        }
    }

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
