// SPDX-License-Identifier: Apache-2.0

import Election
import JobHost
import JobRules
import Paxos

extension World {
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
}
