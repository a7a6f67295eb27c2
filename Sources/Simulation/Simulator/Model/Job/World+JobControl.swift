// SPDX-License-Identifier: Apache-2.0

import Election
import JobHost
import JobRules
import JobTypes
import Paxos

// The shell around `JobHost`, which holds the job's rules inside the daemon.

extension World {
    /// If the rules still have effects after so many steps in a row, they would never stop.
    private static let jobControlStepsMax = 50

    /// Sets up the rules of a starting daemon from what its predecessor has left in /run.
    mutating func startJobControl(on host: Int, _ process: DaemonProcess, _ record: Record) {
        let files = hosts[host].jobRuntime.files
        let time = localTime(on: host)
        var control = JobControl(holdLimit: jobSetup.holdLimit, block: files.block)
        control.readiness.outages.finished = files.finishedPrograms
        process.job = JobHost(control, timerRuns: files.timerRuns)
        process.job.moveAfter = jobSetup.moveAfter
        process.job.control.configure(
            jobSetup.ready,
            leads: process.inheritedLeaseEnd != nil,
            at: time
        )
        if plan.hasJobs, let longestLease = record.longestOwnLease {
            resumeJob(on: host, process, longestLease: longestLease)
        }
        process.job.control.readiness.plannedStops.restore(
            from: hosts[host].historyFile.leaderChanges,
            host: record.node.name,
            unixTime: now.unixTime,
            at: time
        )
        wakeAllProcesses(on: host)
    }

    /// Tells the rules of a former leader that its job may have outlived the previous process.
    private func resumeJob(on host: Int, _ process: DaemonProcess, longestLease: TimeSpan) {
        let files = hosts[host].jobRuntime.files
        let previous = PreviousProcess(
            leaseEnd: process.inheritedLeaseEnd,
            promisedUntil: files.promisedUntil ?? .zero,
            addresses: files.addressNote,
            holderCount: files.holderCount
        )
        // The worlds of the other profiles may be shorter than the real timeout.
        let timeout = plan.profile == .jobs ? JobTimeout.reconnect : plan.heartbeat
        process.job.control.resume(
            previous,
            longestLease: longestLease,
            reconnectTimeout: timeout,
            at: localTime(on: host)
        )
    }

    /// Steps the rules and carries out their effects, until they have no more. The fault `halfStep`
    /// may kill the daemon before any effect.
    mutating func stepJobControl(on host: Int) {
        guard plan.hasJobs, let process = hosts[host].process, process.isStarted,
            !process.isSteppingJob
        else { return }
        process.isSteppingJob = true
        defer { process.isSteppingJob = false }
        for _ in 0..<Self.jobControlStepsMax {
            guard hosts[host].process === process, !process.isFrozen else { return }
            recordLeaderChange()
            let effects = stepJobRules(on: host, process)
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

    /// Steps the rules once, and saves in /run what the next process must know.
    private func stepJobRules(on host: Int, _ process: DaemonProcess) -> [JobControl.Effect] {
        let surroundings = readSurroundings(on: host, process)
        let time = localTime(on: host)
        let effects = process.inspect { process.job.step($0, surroundings, at: time) }
        let files = hosts[host].jobRuntime.files
        files.timerRuns = process.job.timerRuns
        files.finishedPrograms = process.job.control.readiness.outages.finished
        files.holderCount = process.job.control.holderCount
        return effects
    }

    /// Gathers what the rules need to know about the host, mostly from the files in /run.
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
}
