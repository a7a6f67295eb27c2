// SPDX-License-Identifier: Apache-2.0

import Election
import JobHost
import JobRules
import Paxos

// The main loop of `electctl run`, which starts and stops its command as `Tenure` decides.

extension World {
    /// How long the command of a bad release runs, and how long it then stays down.
    private static let timeToCrash = TimeSpan.milliseconds(50)
    private static let downtimeAfterCrash = TimeSpan.seconds(1)

    /// How long a well-behaved command needs to exit, and how long the service manager waits before it
    /// starts the program again. Both are plausible choices, well below a lease.
    private var timeToExit: TimeSpan { plan.lease / 6 }
    private var programRestartDelay: TimeSpan { plan.lease / 10 }

    mutating func runProgram(on host: Int) {
        updateTenure(on: host)
        switch hosts[host].jobRuntime.program.tenure?.decide(at: localTime(on: host)) {
        case .run(let until): keepCommandRunning(on: host, until: until)
        case .end(let killAt): stopCommand(on: host, killAt: killAt)
        // The first reply was `let_go`, and there is no command to stop.
        case nil: if hosts[host].jobRuntime.program.isHoldGranted { exitProgram(on: host) }
        }
    }

    /// Tells the `Tenure` what the daemon has replied to `Hold`, and what the lease page shows.
    private mutating func updateTenure(on host: Int) {
        let program = hosts[host].jobRuntime.program
        let time = localTime(on: host)
        for update in readHoldUpdates(on: host) {
            program.isHoldGranted = update.state != .lost
            if update.state == .held, program.tenure == nil {
                program.tenure = Tenure(epoch: update.epoch, grace: nil)
            }
            if update.state == .letGo { program.tenure?.letGoBy = update.letGoBy }
            if update.state == .lost, update.epoch == program.tenure?.epoch {
                program.tenure?.lose(at: time)
            }
        }
        let leaderEpoch = leaseOnPage(of: host)?.epoch
        // A restarted daemon's renewals count only once it has granted the hold again.
        let extendsWork = program.isHoldGranted || hosts[host].process?.isStarted != true
        guard extendsWork || leaderEpoch != program.tenure?.epoch else { return }
        program.tenure?.recordLease(
            leaderEpoch: leaderEpoch,
            writtenAt: hosts[host].jobRuntime.files.pageWrittenAt,
            validUntil: hosts[host].page.validUntil,
            at: time
        )
    }

    /// Starts the command if necessary, and sleeps until the deadline or until the command crashes.
    /// If the job is blocked on this host, the program exits instead of starting the command.
    private mutating func keepCommandRunning(on host: Int, until deadline: Instant) {
        let program = hosts[host].jobRuntime.program
        if !program.isCommandRunning {
            guard hosts[host].jobRuntime.files.block == nil else { return exitProgram(on: host) }
            jobsStayOff(on: host)
            program.isCommandRunning = true
            program.crashesAt = .never
            recordJobStart(on: host)
        }
        scheduleCrashOfBadRelease(on: host)
        guard localTime(on: host) < program.crashesAt else {
            return kill(.program, on: host, for: Self.downtimeAfterCrash)
        }
        holdVirtualIP(on: host)
        sleep(.program, on: host, until: min(deadline, program.crashesAt))
    }

    /// Sends SIGTERM once, and waits until the command exits, crashes or has to be killed.
    private mutating func stopCommand(on host: Int, killAt: Instant) {
        let program = hosts[host].jobRuntime.program
        let time = localTime(on: host)
        if program.isCommandRunning, program.exitsAt == nil {
            recordJobStop(on: host)
            let ignoresSIGTERM = plan.has(.unit) && jobPRNG.flipCoin()
            program.exitsAt = ignoresSIGTERM ? .never : time + timeToExit
            if plan.jobSubmitsCommandWhenStopping { submitLastRequest(on: host) }
        }
        // The command does not exit while it waits for the result of its request.
        if awaitsLastRequest(on: host) { program.exitsAt = time + timeToExit }
        scheduleCrashOfBadRelease(on: host)
        let end = min(killAt, program.exitsAt ?? time, program.crashesAt)
        if time < end { sleep(.program, on: host, until: end) } else { exitProgram(on: host) }
    }

    /// The stopping command changes a label, as it would to release a lock.
    private mutating func submitLastRequest(on host: Int) {
        guard let process = hosts[host].process, process.isResponsive else { return }
        let command = Command.setLabel("stops", to: "\(startedJobs.count)", of: hosts[host].node)
        let ask = Ask(id: RequestID(jobPRNG.next()), command: command)
        hosts[host].jobRuntime.program.lastRequest = Program.Request(id: ask.id, run: process.run)
        submit(ask, to: host)
    }

    private func awaitsLastRequest(on host: Int) -> Bool {
        guard let request = hosts[host].jobRuntime.program.lastRequest else { return false }
        return hosts[host].process?.run == request.run && commands[request.id]?.result == nil
    }

    /// The command of a bad release crashes soon, even while it ignores SIGTERM. Otherwise the job's
    /// first move could come so late that the back-off between moves is still short when the check
    /// `fruitlessMovesAreRare` counts them.
    private func scheduleCrashOfBadRelease(on host: Int) {
        let runtime = hosts[host].jobRuntime
        guard runtime.defect == .failingService else { return }
        let crashTime = localTime(on: host) + Self.timeToCrash
        runtime.program.crashesAt = min(runtime.program.crashesAt, crashTime)
    }

    /// Ends the program and its command. Its service manager soon starts it again.
    mutating func exitProgram(on host: Int) {
        let program = hosts[host].jobRuntime.program
        program.tenure = nil
        program.isHoldGranted = false
        program.isCommandRunning = false
        program.exitsAt = nil
        releaseVirtualIP(on: host)
        closeHold(on: host)
        wake(.program, on: host, at: now + programRestartDelay)
    }
}
