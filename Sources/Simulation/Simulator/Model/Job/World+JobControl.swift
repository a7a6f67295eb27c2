// SPDX-License-Identifier: Apache-2.0

import Election
import JobHost
import JobRules
import Paxos

// The shell around `JobHost`, which holds the job's rules inside the daemon.

extension World {
    /// If the rules still have effects after so many steps in a row, they would never stop.
    private static let jobControlStepsMax = 50

    /// Sets up the rules of a starting daemon from what its predecessor has left in /run.
    mutating func startJobControl(on host: Int, _ process: DaemonProcess, _ record: Record) {
        let files = hosts[host].jobRuntime.files
        let time = localTime(on: host)
        let control = JobControl(holdLimit: jobSetup.holdLimit, block: files.block)
        process.job = JobHost(control, timerRuns: files.timerRuns)
        process.job.moveAfter = jobSetup.moveAfter
        process.job.control.configure(
            jobSetup.ready,
            leads: process.inheritedLeaseEnd != nil,
            at: time
        )
        if files.promisedUntil == nil {
            files.promisedUntil = .zero
            files.lostPageEndsBy = record.longestOwnLease.map { time + $0 } ?? .zero
        }
        if plan.hasJobs, let longestLease = record.longestOwnLease {
            let previous = PreviousProcess(
                leaseEnd: process.inheritedLeaseEnd,
                promisedUntil: files.promisedUntil ?? .zero,
                lostPageEndsBy: files.lostPageEndsBy,
                addresses: files.addressNote,
                holderCount: files.holderCount
            )
            // The worlds of the other profiles may be shorter than the real timeout.
            let timeout = plan.profile == .jobs ? JobTimeout.reconnect : plan.heartbeat
            process.job.control
                .resume(previous, longestLease: longestLease, reconnectTimeout: timeout, at: time)
        }
        process.job.control.readiness.plannedStops.restore(
            from: hosts[host].historyFile.leaderChanges,
            host: record.node.name,
            unixTime: now.unixTime,
            at: time
        )
        wakeAllProcesses(on: host)
    }

    /// Must be called before a page is published. As in the daemon, a renewal counts as a write even
    /// if the contents of the page stay the same.
    mutating func prepareJob(for page: Page, on host: Int) {
        guard plan.hasJobs, let process = hosts[host].process else { return }
        let files = hosts[host].jobRuntime.files
        let previous = hosts[host].page
        if page.standing != .leader {
            process.job.control.withdraw()
        } else if page != previous || process.renewedAt > files.leaseRenewedAt {
            files.pageWrittenAt = localTime(on: host)
            files.leaseRenewedAt = process.renewedAt
        }
        if page.standing != previous.standing || page.validUntil < previous.validUntil {
            for reader in [jobSetup.holder, .guardian] { wake(reader, on: host) }
        }
    }

    /// Steps the rules and carries out their effects, until they have no more.
    mutating func stepJobControl(on host: Int) {
        guard plan.hasJobs, let process = hosts[host].process, process.isStarted,
            !process.isSteppingJob
        else { return }
        process.isSteppingJob = true
        defer { process.isSteppingJob = false }
        for _ in 0..<Self.jobControlStepsMax {
            guard hosts[host].process === process, !process.isPaused else { return }
            recordLeaderChange()
            let surroundings = readSurroundings(on: host, process)
            let time = localTime(on: host)
            let effects = process.inspect { process.job.step($0, surroundings, at: time) }
            let files = hosts[host].jobRuntime.files
            files.timerRuns = process.job.timerRuns
            files.holderCount = process.job.control.holderCount
            if effects.isEmpty {
                if !process.job.control.local.isHeld { handOverWaitsForJob(on: host) }
                return sleep(.daemon, on: host, until: process.job.control.deadline)
            }
            for effect in effects where hosts[host].process === process {
                if tryInterrupt(.daemon, on: host, by: .halfStep) {
                    return crashAndRestart(host, losingPower: false)
                }
                perform(effect, on: host)
            }
        }
        violate(.hostsComeToRest, "the job rules of \(hosts[host].node) never rest")
    }

    private func readSurroundings(on host: Int, _ process: DaemonProcess) -> JobHost.Surroundings {
        let files = hosts[host].jobRuntime.files
        process.jobFiles.updateUnits(
            listed: files.switchState.listed,
            isGateOpen: files.isLeaderGateOpen,
            undemoted: files.switchState.hasReportedFailedDemotion ? [JobSetup.promotion] : nil,
            version: { files.verdicts[$0] },
            at: localTime(on: host)
        )
        var surroundings = JobHost.Surroundings()
        surroundings.pageWrittenAt = files.pageWrittenAt
        surroundings.files = process.jobFiles
        surroundings.files.hasJob = hasJob(host)
        surroundings.files.report = files.unitReport
        surroundings.switchConnection = jobSetup.usesUnits ? JobConnection.hold : nil
        surroundings.wallClock = now.unixMicroseconds
        return surroundings
    }

    private mutating func perform(_ effect: JobControl.Effect, on host: Int) {
        let runtime = hosts[host].jobRuntime
        let files = runtime.files
        log(.jobEffect, on: host, "job rules: \(effect)")
        switch effect {
        case .write(let block, let stopRequest):
            if stopRequest != files.stopRequest { jobHistory.stopRequestChangedAt = now }
            // A full /run can take the empty file, but not its text.
            files.block = now < files.fullUntil && block != nil ? .stopped : block
            files.stopRequest = stopRequest
            wake(.guardian, on: host)
        case .noteAddresses(let note): files.addressNote = note
        case .promise(let end): files.promisedUntil = max(files.promisedUntil ?? .zero, end)
        case .log, .warn: break
        case .reply(let update, _):
            runtime.unreadHoldUpdates.append(update)
            wake(jobSetup.holder, on: host)
        case .ask(.update(let localJob)):
            if !localJob.isHeld { handOverWaitsForJob(on: host) }
            report(localJob, to: host)
        case .ask(.abort(let reason)):
            handOverReachesUnits(on: host)
            checkBusyMountIsReported(of: host)
            recordAbortedHandover()
            step(host, .asked(.abortHandover(reason)))
        case .ask(.stepDown(let reason)):
            handOverReachesUnits(on: host)
            checkUnitsBeforeStepDown(on: host)
            step(host, .asked(.stepDown(reason)))
        case .ask(.stop):
            handOverReachesUnits(on: host)
            let isStillHeld = hosts[host].process?.job.control.local.isHeld == true
            step(host, .asked(.stop))
            if isStillHeld { stopGivesUpLease(on: host) }
        }
    }
}
