// SPDX-License-Identifier: Apache-2.0

import CommandSupport
import Control
import ElectClient
import Glibc
import JobRules
import JobTypes
import Linux
import VirtualIP
import SystemPackage

// Two processes watch the command. Each of them reads the lease page and the clock itself:
//
//      electctl ───▶ guard ───▶ command ───▶ whatever it starts
//
// The guard is a fork of electctl. It starts the command, and ends everything below itself in time.
// If the guard is late with SIGTERM, electctl sends it. If it is late with SIGKILL, electctl kills
// it together with the command. If either of them dies, the other one ends the command. So the
// command ends in time even if electd and one of the two processes fail.

/// Runs the command of `electctl run` for one leadership, and ends it before the lease expires.
struct CommandSupervisor: ~Copyable {
    private let command: [[CChar]]
    private let socket: String
    private let record: JobRecord
    private let addresses: AddressGuard
    private var tenure: Tenure
    private var page: LeasePageReader
    private var hold: Hold?
    var readiness: ReadyReporter?
    /// Set if the command is expected to end by itself, as with `--no-wait`.
    var scheduledRun: ScheduledRun?
    /// Signals that are not only forwarded, but also end electctl once the command has ended.
    var exitSignals: [Int32] = []
    private var wasToldToStop = false
    /// Reports that the command is stopping, so that followers which shut down too keep voting.
    private let stopping: ReadyReporter
    /// When to ask for a hold again after electd refused it.
    private var retryHoldAt = Instant.zero
    private let signals: SignalForwarder
    private var timer: BootTimer
    /// The time until the next SIGKILL. It grows, because this process may lack the permission to
    /// end a descendant.
    private var killDelay = Backoff.repeatedKill.first

    private let callerGroup = CurrentProcess.group
    /// With a terminal, the command stays in the process group of the caller, so that keys and job
    /// control reach the whole pipeline, such as a pager after the command.
    private let hasTerminal = Children.haveTerminal

    /// How long the processes that a command leaves behind may finish their work before SIGTERM,
    /// such as a filter that still writes the log.
    private static let linger = TimeSpan.seconds(1)

    /// The minimum interval between two checks of the guard.
    private static let shortestWait = TimeSpan.milliseconds(5)

    /// The time between two reads of the lease page while electd would not announce a change.
    private static let blindInterval = TimeSpan.milliseconds(20)

    init(
        _ command: [[CChar]],
        socket: String,
        _ tenure: Tenure,
        _ page: consuming LeasePageReader,
        _ hold: consuming Hold
    ) throws(SystemError) {
        let record = try JobRecord()
        let addresses = try AddressGuard()
        let signals = try SignalForwarder()
        let timer = try BootTimer()
        self.command = command
        self.socket = socket
        stopping = ReadyReporter(socket: socket)
        self.tenure = tenure
        self.page = page
        self.hold = consume hold
        self.record = record
        self.addresses = addresses
        self.signals = signals
        self.timer = timer
    }

    /// Runs the command and returns its exit status. Throws `lost` if the command was ended because
    /// the leadership ended.
    mutating func run() throws(Failure) -> Int32 {
        do throws(SystemError) {
            try Children.adoptOrphans()
            lockMemory()
            // The guard has no hold at first, so it starts from the lease that this process has read.
            pollLease()
            let electctl = CurrentProcess.id
            let guardPID = try Children.fork()
            let guardName: String? = ProcessStatus.uniqueName(
                of: guardPID == 0 ? CurrentProcess.id : guardPID
            )
            let locks = LockSupervisors(socket: socket)
            if guardPID == 0 {
                try runGuard(for: electctl)
                locks.confirmEnd(below: guardName)
                exit(0)
            }
            let failure = try supervise(guardPID)
            do { try addresses.removeLeftovers() } catch {
                standardError("electctl: a virtual IP may stay until it expires: \(error)")
            }
            hold?.letGo()
            locks.confirmEnd(below: guardName)
            addresses.close()
            signals.stopWatchingGroup()
            while try nextSignal() != nil {}
            if wasToldToStop { readiness?.end(with: .plannedStop) }
            if record.exitSignal != 0 { die(of: record.exitSignal) }
            if let failure { return failure }
        } catch {
            throw Failure(.failure, error.description)
        }
        switch record.cause {
        case nil, .leftBehind: return record.status ?? Control.ExitCode.failure.rawValue
        case .notRenewed:
            throw Failure(.lost, "the lease was not renewed, so the command was ended")
        case .handOver:
            let why = reasonJobIsForbidden(beside: socket) ?? "leadership is handed over"
            throw Failure(.lost, "\(why), so the command was ended")
        case .lost: throw Failure(.lost, "this host no longer leads, so the command was killed")
        case .unguarded:
            throw Failure(.failure, "the guard process has died, so the command was ended")
        }
    }

    private mutating func runGuard(for electctl: Int32) throws(SystemError) {
        try Children.becomeGuard(name: AddressGuard.processName, signalAtParentEnd: SIGCHLD)
        try Children.adoptOrphans()
        lockMemory()
        // The guard has inherited electctl's timer and connections, but needs its own.
        timer = try BootTimer()
        hold = nil
        readiness = nil
        exitSignals = []
        // The lease may have ended since electctl saw it.
        pollLease()
        if case .end = tenure.decide(at: .now()) {
            record.cause = tenure.cause
            return
        }
        addresses.export()
        var launch = Launch(bytes: command)
        launch.group = hasTerminal ? .joined(callerGroup) : .new
        launch.signalAtParentEnd = SIGTERM
        record.process = try launch.start()
        record.group = record.process
        try superviseDescendants(for: electctl)
        try? addresses.removeLeftovers()
        hold?.letGo()
        if hasTerminal, CurrentProcess.parent == electctl { Signals.send(SIGCONT, to: electctl) }
    }

    /// Returns when the guard has ended and nothing of the command is left. The result is the exit
    /// status of the guard if it could not start the command.
    private mutating func supervise(_ guardPID: Int32) throws(SystemError) -> Int32? {
        while true {
            let hasStarted = record.hasStarted
            if hasStarted { try passSignals() }
            // Wake the guard, so that it starts the command's grace period for exiting.
            if record.exitSignal != 0 { Signals.send(SIGCHLD, to: guardPID) }
            // In a container electctl may be process 1, which has other children as well.
            while let change = try Children.next() {
                if change.status != nil { signals.recordEnd(of: change.process) }
                guard change.process == guardPID, let status = change.status else { continue }
                if status == 0 { return nil }
                if status < 128, !record.hasStarted { return status }
                if record.status == nil, record.cause == nil { try endAll(.unguarded) }
                try superviseDescendants(for: nil)
                return nil
            }
            pollLease()
            let now = Instant.now()
            switch tenure.decide(at: now) {
            case .run(let until):
                try wait(until: hasStarted ? until : now + .milliseconds(1), hasStarted)
            case .end(let killAt):
                let lateAt = deadlineOfGuard(killAt: killAt)
                if now < lateAt {
                    try wait(until: max(lateAt, now + Self.shortestWait), hasStarted)
                } else {
                    try actForLateGuard(guardPID, hasStarted: hasStarted)
                }
            }
        }
    }

    /// The time by which the guard should have sent its next signal.
    private func deadlineOfGuard(killAt: Instant) -> Instant {
        let forKill = killAt + tenure.tolerance
        guard record.cause == nil else { return forKill }
        // A hand-over can wait for a guard that is late; the end of a lease cannot.
        let tolerance = tenure.cause == .handOver ? .seconds(1) : tenure.tolerance
        return min(forKill, tenure.endingSince + tolerance)
    }

    /// Sends the signal that the guard has missed.
    private mutating func actForLateGuard(_ guardPID: Int32, hasStarted: Bool) throws(SystemError) {
        if hasStarted, record.cause == nil, let cause = tenure.cause {
            // Spare the guard, because the command may take long to stop, and would survive if its
            // last watcher were killed in that time.
            return try endAll(cause)
        }
        Signals.send(SIGKILL, to: guardPID)
        guard hasStarted else { return try wait(until: .now() + Self.shortestWait, false) }
        // A guard that is this late may also be slow to die, so do not wait for that.
        try killAll()
    }

    /// Waits until no descendant is left, and ends them in time.
    ///
    /// - Parameter electctl: the process ID of electctl. If electctl has ended, the guard ends the
    ///   command. Nil if electctl itself calls this.
    private mutating func superviseDescendants(for electctl: Int32?) throws(SystemError) {
        var lingerUntil = Instant.never
        while true {
            // Drain the signals before reaping, or the SIGCHLD of a process that ends in between
            // would be lost.
            while try nextSignal() != nil {}
            guard try reap(electctl) else { return }
            pollLease()
            let now = Instant.now()
            if let status = record.status {
                // If a signal has killed the command, end its children at once. The command may be
                // a wrapper, and the signal was then meant for them too.
                lingerUntil = min(lingerUntil, status > 128 ? now : now + Self.linger)
            }
            if record.exitSignal != 0 {
                lingerUntil = min(lingerUntil, now + (tenure.grace ?? Tenure.timeToStop))
            }
            if now >= lingerUntil { tenure.end(.leftBehind, at: now) }
            if let electctl, CurrentProcess.parent != electctl { tenure.end(.unguarded, at: now) }
            switch tenure.decide(at: now) {
            case .run(let until): try wait(until: min(until, lingerUntil))
            case .end(let killAt):
                if record.cause == nil, let cause = tenure.cause { try endAll(cause) }
                if now < killAt {
                    try wait(until: killAt)
                } else {
                    try killAll()
                }
            }
        }
    }

    /// Sends SIGTERM to all descendants, and then SIGCONT, so that stopped processes handle it.
    private mutating func endAll(_ cause: Tenure.EndReason) throws(SystemError) {
        tenure.end(cause, at: .now())
        record.cause = record.status == nil ? tenure.cause : .leftBehind
        for signal in [SIGTERM, SIGCONT] { _ = try signalAll(signal) }
    }

    /// Sends SIGKILL to all descendants, and waits until one ends or it is time to try again.
    private mutating func killAll() throws(SystemError) {
        if try !signalAll(SIGKILL) { Children.killHidden() }
        // Remove the virtual IPs now, because a killed process can take long to end, for example
        // if its disk hangs.
        try? addresses.removeLeftovers()
        try wait(until: .now() + killDelay)
        killDelay = Backoff.repeatedKill.delay(after: killDelay)
    }

    private func signalAll(_ signal: Int32) throws(SystemError) -> Bool {
        try Children.signalAll(
            signal,
            group: record.group,
            shared: [CurrentProcess.group, callerGroup]
        )
    }

    /// Collects the descendants that have ended or stopped. Returns whether any is left.
    private func reap(_ electctl: Int32?) throws(SystemError) -> Bool {
        do {
            while let change = try Children.next() {
                guard change.process == record.process else { continue }
                if let status = change.status {
                    record.status = status
                    record.process = 0
                } else if hasTerminal, let electctl {
                    // The command was suspended. Suspend electctl too, so that the shell gets the
                    // terminal back.
                    Signals.send(SIGSTOP, to: electctl)
                }
            }
            return true
        } catch  where error.errno == .noChildProcess {
            return false
        }
    }

    private mutating func nextSignal() throws(SystemError) -> SignalForwarder.Signal? {
        guard let next = try signals.next() else { return nil }
        if next.signal == SIGTERM { stopping.state([.stoppingHold]) }
        if exitSignals.contains(next.signal) { record.exitSignal = next.signal }
        if [SIGINT, SIGTERM].contains(next.signal), signals.interrupts(next.signal) {
            wasToldToStop = true
        }
        return next
    }

    private mutating func passSignals() throws(SystemError) {
        if hasTerminal { signals.watchGroup() }
        while let signal = try nextSignal() {
            let process = record.process
            if process != 0 { signals.forward(signal, to: process) }
        }
    }

    private mutating func pollLease() {
        readiness?.renew()
        stopping.renew()
        let now = Instant.now()
        if hold == nil, now >= retryHoldAt {
            retryHoldAt = now + .seconds(1)
            hold = try? Hold(socket: socket, timeout: .zero, loss: .atExpiry, run: scheduledRun)
        }
        do throws(ClientError) {
            while let notice = try hold?.next(timeout: .zero) {
                switch notice {
                case .letGo(let reply): tenure.letGoBy = reply.letGoBy.map { Instant($0) }
                case .lost(let reply) where reply.epoch == tenure.epoch: tenure.lose(at: now)
                case .held, .lost, .gap: break
                }
            }
        } catch {
            hold = nil
        }
        // Called for its side effect: it reopens the lease page if the file has been replaced.
        _ = page.leads()
        guard let reading = page.read(under: &hold) else { return }
        var fields: LeaseFields = reading.fields
        if reading.extendsWork {
            record.heldLease = (fields.writtenAt, fields.validUntil)
        } else {
            (fields.writtenAt, fields.validUntil) = record.heldLease
        }
        tenure.see(fields, at: now)
    }

    private mutating func wait(until instant: Instant, _ forSignals: Bool = true)
        throws(SystemError)
    {
        let instant = min(instant, readiness?.due ?? .never)
        // Without a granted hold, poll the lease page to notice a withdrawn lease. A connection is
        // not enough, because electd does not answer a call that begins while the job has to stop.
        let daemon = hold?.descriptor
        // With the hold, poll too, because a crash of electd leaves only the lease that was read before.
        let interval: TimeSpan = hold.isAnswered ? tenure.pollInterval : Self.blindInterval
        try timer.arm(at: min(instant, .now() + max(interval, Self.blindInterval)))
        let watched = [forSignals ? signals.descriptor : nil, timer.descriptor, daemon]
        waitForInput(at: watched.map { $0?.rawValue })
    }
}

extension Tenure {
    mutating func see(_ page: LeaseFields, at now: Instant) {
        recordLease(
            leaderEpoch: page.answer == .leader ? page.epoch : nil,
            writtenAt: Instant(page.writtenAt),
            validUntil: Instant(page.validUntil),
            at: now
        )
    }
}
