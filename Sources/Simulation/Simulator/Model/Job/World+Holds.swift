// SPDX-License-Identifier: Apache-2.0

// The shells of `JobControl` and `Tenure`: the daemon, `electctl run`, and the checker.

import Election
import JobRules
import Paxos

extension World {
    static let holdConnection: UInt64 = 1
    static let reportConnection: UInt64 = 2

    mutating func beginJobs(_ host: Int, _ process: Process, from record: Record) {
        let machine = hosts[host].machine
        let clock = local(host)
        process.jobs = JobControl(holdLimit: setup.holdLimit, block: machine.block)
        process.jobs.configure(setup.ready, leads: process.inherited != nil, at: clock)
        if machine.promisedUntil == nil {
            machine.promisedUntil = .zero
            machine.lostPageEndsBy = record.longestOwnLease.map { clock + $0 } ?? .zero
        }
        if plan.hasJobs, let longest = record.longestOwnLease {
            // The worlds of the other profiles may last for less than the real limit.
            let limit = plan.profile == .jobs ? JobTimeout.reconnect : plan.settings.heartbeat
            let run = PreviousProcess(
                leaseEnd: process.inherited,
                promisedUntil: machine.promisedUntil ?? .zero,
                lostPageEndsBy: machine.lostPageEndsBy,
                addresses: machine.addressNote
            )
            process.jobs.resume(run, longestLease: longest, reconnectTimeout: limit, at: clock)
        }
        wakeParts(of: host)
    }

    /// Called before a page is published. As in the daemon, a renewal writes the page even if its
    /// contents stay the same.
    mutating func writePage(_ page: Page, on host: Int) {
        guard plan.hasJobs, let process = hosts[host].process else { return }
        let machine = hosts[host].machine
        let old = hosts[host].page
        if page.standing != .leader {
            process.jobs.withdraw()
        } else if page != old || process.renewedAt > machine.renewedAt {
            machine.writtenAt = local(host)
            machine.renewedAt = process.renewedAt
        }
        if page.standing != old.standing || page.validUntil < old.validUntil {
            for part in [setup.holder, .guardian] { schedule(part, on: host) }
        }
    }

    /// The daemon has ended.
    mutating func disconnect(_ host: Int) {
        let machine = hosts[host].machine
        machine.isConnected = false
        machine.news = []
        machine.seen.hold = .none
        machine.isAddressHeld = false
        for part in [setup.holder, .guardian] { schedule(part, on: host) }
    }

    mutating func stepJobControl(_ host: Int) {
        guard plan.hasJobs, let process = hosts[host].process, process.isStarted,
            !process.isFollowingJobs
        else { return }
        process.isFollowingJobs = true
        defer { process.isFollowingJobs = false }
        for _ in 0..<50 {
            guard hosts[host].process === process, !process.isPaused else { return }
            recordEpoch()
            let effects = process.jobs.step(jobFacts(host, process), at: local(host))
            if effects.isEmpty {
                if !process.jobs.local.isHeld { handOverWaitsForJob(host) }
                return rest(.daemon, on: host, until: process.jobs.deadline)
            }
            for effect in effects where hosts[host].process === process {
                if isInterrupted(.halfStep, .daemon, on: host) { return fall(host, power: false) }
                perform(effect, on: host)
            }
        }
        violate("hostsComeToRest", "the job rules of \(hosts[host].node) never rest")
    }

    private func jobFacts(_ host: Int, _ process: Process) -> JobControl.Facts {
        let machine = hosts[host].machine
        let clock = local(host)
        process.jobFiles.updateUnits(
            listed: machine.files.listed,
            isGateOpen: machine.files.gates[.leader] != nil,
            undemoted: machine.files.hasReportedFailedDemotion ? [JobSetup.promotion] : nil,
            version: { machine.verdicts[$0] },
            at: clock
        )
        var facts = JobControl.Facts()
        if leads(host), let lease = leaseOnPage(host) {
            facts.leadership = .here(lease)
        } else if hosts[host].page.standing == .follower, clock < hosts[host].page.validUntil {
            facts.leadership = .elsewhere
        }
        facts.election = process.inspect { $0.electionFacts(at: clock) }
        facts.files = process.jobFiles
        facts.files.hasJob = hasJob(host)
        facts.files.report = machine.unitReport
        if setup.has(.persistentTimer) {
            let known = machine.timerRuns + process.inspect { $0.heardItems(of: .timers) }
            machine.timerRuns = facts.files.timerRuns(with: known, wallClock: UInt64(now / 1000))
            facts.timers = machine.timerRuns
        }
        facts.switchConnection = setup.usesUnits ? Self.holdConnection : nil
        let agreed = hosts[host].page.decree?.state.settings ?? Settings()
        facts.survivableOutage = JobMargin(lease: agreed.lease, heartbeat: agreed.heartbeat).silence
        facts.moveAfter = setup.moveAfter
        facts.missingPart = process.jobs.missingPart(
            virtualIP: process.inspect { $0.missingVirtualIP },
            service: process.inspect { $0.missingService },
            at: clock
        )
        return facts
    }

    private mutating func perform(_ effect: JobControl.Effect, on host: Int) {
        let machine = hosts[host].machine
        trace.record(now, host, .jobEffect, 0, "job rules: \(effect)")
        switch effect {
        case .write(let block, let stopRequest):
            if stopRequest != machine.stopRequest { jobWatch.announcedAt = now }
            // The text of `stopping` needs space.
            machine.block = now < machine.fullUntil ? block.map { _ in .stopped } : block
            machine.stopRequest = stopRequest
            schedule(.guardian, on: host)
        case .noteAddresses(let note): machine.addressNote = note
        case .promise(let end): machine.promisedUntil = max(machine.promisedUntil ?? .zero, end)
        case .log, .warn: break
        case .reply(let news, _):
            machine.news.append(news)
            schedule(setup.holder, on: host)
        case .ask(.update(let local)):
            if !local.isHeld { handOverWaitsForJob(host) }
            pass(local, to: host)
        case .ask(.abort(let why)):
            handOverReachesUnits(host)
            busyMountIsNamed(host)
            recordAbort()
            step(host, .asked(.job(.abort(why))))
        case .ask(.stepDown(let why)):
            handOverReachesUnits(host)
            killsEndTheJob(host)
            step(host, .asked(.job(.stepDown(why))))
        case .ask(.stop):
            handOverReachesUnits(host)
            let isHeld = hosts[host].process?.jobs.local.isHeld == true
            step(host, .asked(.job(.stop)))
            if isHeld { stopGivesUpLease(host) }
        }
    }

    /// Calls Hold unless a call is open. Returns the replies that have arrived.
    mutating func readHold(_ host: Int) -> [HoldUpdate] {
        let machine = hosts[host].machine
        let news = machine.news
        machine.news = []
        if !machine.isConnected || news.last?.state == .lost, let process = hosts[host].process,
            process.isStarted
        {
            machine.isConnected = true
            process.jobs.hold(Self.holdConnection)
            if setup.has(.program) { reportReady(JobSetup.program, on: host, Self.holdConnection) }
            schedule(.daemon, on: host)
        }
        return news
    }

    mutating func letGo(_ host: Int) {
        hosts[host].machine.isConnected = false
        hosts[host].machine.news = []
        hosts[host].process?.jobs.close(Self.holdConnection)
        schedule(.daemon, on: host)
    }

    mutating func runProgram(_ host: Int) {
        let machine = hosts[host].machine
        let clock = local(host)
        for news in readHold(host) {
            if news.state == .held, machine.tenure == nil {
                machine.tenure = Tenure(epoch: news.epoch, grace: nil)
            }
            if news.state == .letGo { machine.tenure?.letGoBy = news.letGoBy }
            if news.state == .lost, news.epoch == machine.tenure?.epoch {
                machine.tenure?.lose(at: clock)
            }
        }
        let lease = leaseOnPage(host)
        machine.tenure?.recordLease(
            leaderEpoch: lease?.epoch,
            writtenAt: machine.writtenAt,
            validUntil: hosts[host].page.validUntil,
            at: clock
        )
        switch machine.tenure?.decide(at: clock) {
        case nil: break
        case .run(let until):
            if !machine.isCommandRunning {
                guard machine.block == nil else { return endProgram(host) }
                jobsStayOff(host)
                machine.isCommandRunning = true
                jobStarts(host)
                machine.crashAt = .never
            }
            planCrash(of: machine, at: clock)
            guard clock < machine.crashAt else { return end(.program, on: host, for: Self.second) }
            holdAddress(on: host)
            rest(.program, on: host, until: min(until, machine.crashAt))
        case .end(let killAt):
            if machine.isCommandRunning, machine.exitAt == nil {
                jobIsAskedToEnd(host)
                // With the faults of jobs, a command may ignore SIGTERM.
                let ignores = plan.has(.unit) && jobDice.one(in: 2)
                machine.exitAt = ignores ? .never : clock + plan.settings.lease / 6
            }
            planCrash(of: machine, at: clock)
            let end = min(killAt, machine.exitAt ?? clock, machine.crashAt)
            if clock < end { return rest(.program, on: host, until: end) }
            endProgram(host)
        }
    }

    /// The command of a bad release soon exits, even if it ignores SIGTERM. Otherwise the first move
    /// could come so late that `fruitlessMovesAreRare` would count back-offs that are still growing.
    private func planCrash(of machine: Machine, at clock: Instant) {
        guard machine.defect == .failingService else { return }
        machine.crashAt = min(machine.crashAt, clock + .milliseconds(50))
    }

    /// Its service manager starts it again.
    mutating func endProgram(_ host: Int) {
        let machine = hosts[host].machine
        machine.tenure = nil
        machine.isCommandRunning = false
        machine.exitAt = nil
        releaseAddress(on: host)
        letGo(host)
        schedule(.program, on: host, at: now + plan.lease / 10)
    }

    mutating func runChecker(_ host: Int) {
        let machine = hosts[host].machine
        let clock = local(host)
        for check in setup.ready.checks {
            let fails =
                check == JobSetup.check ? machine.isCheckFailing : machine.isSecondCheckFailing
            let failure = fails ? "it fails" : nil
            hosts[host].process?.jobs.readiness
                .record(check.name, failure: failure, for: setup.ready.validity, from: 0, at: clock)
        }
        schedule(.daemon, on: host)
        schedule(.checker, on: host, by: clock + setup.ready.interval)
    }
}
