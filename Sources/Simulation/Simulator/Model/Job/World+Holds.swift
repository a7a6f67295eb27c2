// SPDX-License-Identifier: Apache-2.0

// The shells of `JobHost` and `Tenure`: the daemon, `electctl run`, and the checker.

import Election
import JobRules
import Paxos
import JobHost

extension World {
    static let holdConnection: UInt64 = 1
    static let reportConnection: UInt64 = 2

    mutating func beginJobs(_ host: Int, _ process: Process, from record: Record) {
        let machine = hosts[host].machine
        let clock = local(host)
        let control = JobControl(holdLimit: setup.holdLimit, block: machine.block)
        process.job = JobHost(control, timerRuns: machine.timerRuns)
        process.job.moveAfter = setup.moveAfter
        process.job.control.configure(setup.ready, leads: process.inherited != nil, at: clock)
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
                addresses: machine.addressNote,
                holderCount: machine.holderCount
            )
            process.job.control.resume(
                run,
                longestLease: longest,
                reconnectTimeout: limit,
                at: clock
            )
        }
        process.job.control.readiness.plannedStops.restore(
            from: hosts[host].historyFile.leaderChanges,
            host: record.node.name,
            unixTime: unixTime,
            at: clock
        )
        wakeParts(of: host)
    }

    /// Called before a page is published. As in the daemon, a renewal writes the page even if its
    /// contents stay the same.
    mutating func writePage(_ page: Page, on host: Int) {
        guard plan.hasJobs, let process = hosts[host].process else { return }
        let machine = hosts[host].machine
        let old = hosts[host].page
        if page.standing != .leader {
            process.job.control.withdraw()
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
            let surroundings = surroundings(host, process)
            let effects = process.inspect { process.job.step($0, surroundings, at: local(host)) }
            hosts[host].machine.timerRuns = process.job.timerRuns
            hosts[host].machine.holderCount = process.job.control.holderCount
            if effects.isEmpty {
                if !process.job.control.local.isHeld { handOverWaitsForJob(host) }
                return rest(.daemon, on: host, until: process.job.control.deadline)
            }
            for effect in effects where hosts[host].process === process {
                if isInterrupted(.halfStep, .daemon, on: host) { return fall(host, power: false) }
                perform(effect, on: host)
            }
        }
        violate("hostsComeToRest", "the job rules of \(hosts[host].node) never rest")
    }

    private func surroundings(_ host: Int, _ process: Process) -> JobHost.Surroundings {
        let machine = hosts[host].machine
        process.jobFiles.updateUnits(
            listed: machine.files.listed,
            isGateOpen: machine.files.gates[.leader] != nil,
            undemoted: machine.files.hasReportedFailedDemotion ? [JobSetup.promotion] : nil,
            version: { machine.verdicts[$0] },
            at: local(host)
        )
        var surroundings = JobHost.Surroundings()
        surroundings.pageWrittenAt = machine.writtenAt
        surroundings.files = process.jobFiles
        surroundings.files.hasJob = hasJob(host)
        surroundings.files.report = machine.unitReport
        surroundings.switchConnection = setup.usesUnits ? Self.holdConnection : nil
        surroundings.wallClock = UInt64(now / 1000)
        return surroundings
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
            step(host, .asked(.abortHandover(why)))
        case .ask(.stepDown(let why)):
            handOverReachesUnits(host)
            killsEndTheJob(host)
            step(host, .asked(.stepDown(why)))
        case .ask(.stop):
            handOverReachesUnits(host)
            let isHeld = hosts[host].process?.job.control.local.isHeld == true
            step(host, .asked(.stop))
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
            process.job.control.hold(Self.holdConnection)
            if setup.has(.program) { reportReady(JobSetup.program, on: host, Self.holdConnection) }
            schedule(.daemon, on: host)
        }
        return news
    }

    mutating func letGo(_ host: Int) {
        hosts[host].machine.isConnected = false
        hosts[host].machine.news = []
        hosts[host].process?.job.control.close(Self.holdConnection)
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
                if plan.stopsWithCommand { sendLastRequest(on: host) }
            }
            if awaitsLastRequest(on: host) {
                machine.exitAt = clock + plan.settings.lease / 6
            }
            planCrash(of: machine, at: clock)
            let end = min(killAt, machine.exitAt ?? clock, machine.crashAt)
            if clock < end { return rest(.program, on: host, until: end) }
            endProgram(host)
        }
    }

    /// The stopping command changes a label, as it would to release a lock.
    private mutating func sendLastRequest(on host: Int) {
        guard let process = hosts[host].process, process.isStarted, !process.isPaused else {
            return
        }
        let label = Label(key: "stops", value: "\(startedJobs.count)")
        let change = MemberChange(labels: [label], labelKeys: [label.key])
        let ask = Ask(
            id: RequestID(jobDice.next()),
            command: .set(name: hosts[host].node.name, change)
        )
        hosts[host].machine.lastRequest = (ask.id, process.run)
        give(.command(ask), to: host)
    }

    private func awaitsLastRequest(on host: Int) -> Bool {
        guard let (id, run) = hosts[host].machine.lastRequest else { return false }
        return hosts[host].process?.run == run && commands[id]?.result == nil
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
            hosts[host].process?.job.control.readiness
                .record(check.name, failure: failure, for: setup.ready.validity, from: 0, at: clock)
        }
        schedule(.daemon, on: host)
        schedule(.checker, on: host, by: clock + setup.ready.interval)
    }
}
