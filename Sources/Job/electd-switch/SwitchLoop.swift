// SPDX-License-Identifier: Apache-2.0

import Config
import Control
import ElectClient
import Glibc
import JobRules
import JobTypes
import Linux
import Paxos
import Systemd
import SystemPackage

/// The main loop of electd-switch. Each turn observes the host, lets the `Supervisor` decide, performs
/// its actions, and then waits for the next event.
struct SwitchLoop: ~Copyable {
    private let runtime: String
    private let socket: String
    /// Whether to write missing gate drop-ins. They refer to the standard files, so they would be
    /// wrong with a custom runtime directory.
    private let writesGates: Bool
    private let files: SwitchDirectory
    private let signals: SignalSource
    private var supervisor: Supervisor
    private var units: UnitWatch
    private var lease: LeaseWatch
    private let notifier = Notifier()
    private var seen = Observation()
    private var hold: Hold?
    /// When to ask the daemon again to hold the leadership, after it has refused.
    private var holdRetryAt = Instant.zero
    private var lastError = ""
    /// The `UnitWatch.generation` that `adoptSet` has last handled.
    private var generation = 0
    private var setupFindings: [UnitReport.Line] = []
    private var escapes = EscapeWatch()
    private var sessions = SuSessions()
    private var scripts = ScriptWatch()
    private let timers: TimerStamps
    private var stuck = StuckProcesses()
    private var report: UnitReport?
    /// How many turns in a row could not reach systemd.
    private var failedTurns = 0
    private var readiness: HostReadiness

    /// How long the loop sleeps at most: on a host without units, normally, on a host whose follower
    /// units must notice a new leader, and while it waits for something that causes no event.
    private static let pollInterval:
        (idle: TimeSpan, normal: TimeSpan, following: TimeSpan, polling: TimeSpan) = (
            .seconds(1), .milliseconds(250), .milliseconds(100), .milliseconds(10)
        )

    init(_ configuration: Configuration) throws(SystemError) {
        let instance = configuration.instance
        let runtime = configuration.runtimeDirectory
        let files = try SwitchDirectory(runtime: runtime)
        // Once the unit is masked, systemd ignores its notifications and forgets its settings. The
        // watchdog then sends SIGABRT, and no restart follows, so the gate must close as at a stop.
        // A real abort(3) still ends the process, because it unblocks the signal.
        let signals = try SignalSource([SIGTERM, SIGINT, SIGABRT, SIGUSR1, SIGHUP])
        self.runtime = runtime
        self.files = files
        self.signals = signals
        socket = RuntimeFile.socket.path(in: runtime)
        timers = TimerStamps(runtime: runtime)
        readiness = HostReadiness(socket: socket, moveAfter: configuration.moveAfter)
        writesGates = runtime == instance.runtimeDirectory
        supervisor = Supervisor(holdLimit: configuration.holdLimit)
        units = UnitWatch(of: instance, fence: configuration.fence.map { UnitName($0) })
        lease = LeaseWatch(runtime: runtime, stopGuard: configuration.stopGuard)
    }

    /// Runs until a signal arrives. After SIGTERM it stops the units first, whereas SIGUSR1, which
    /// systemd sends for a restart, leaves them running.
    ///
    /// - Parameter config: The file to read again after SIGHUP; nil for the default one.
    mutating func run(config: String?) throws(SystemError) {
        try files.write(.pid, SwitchProcess(id: CurrentProcess.id))
        notifier.sendDueNotifications()
        while true {
            while let signal = try signals.next() {
                if signal == SIGUSR1 { return }
                if signal == SIGHUP {
                    reloadFence(from: config)
                } else {
                    seen.isSwitchTerminating = true
                }
            }
            try observe()
            let actions = supervisor.step(seen, at: .now())
            for action in actions { try perform(action) }
            readiness.update(seen, isSystemdSilent: units.isSystemdUnresponsive, at: .now())
            if seen.isCurrent, actions.isEmpty || actions.contains(.exit) { try publish() }
            if actions.contains(.exit) {
                // Wait for one more reply, because systemd drops unread requests when we disconnect.
                _ = units.update(files.state)
                return
            }
            if seen.isSwitchTerminating { notifier.notify("EXTEND_TIMEOUT_USEC=10000000") }
            notifier.sendDueNotifications()
            if actions.isEmpty { wait() }
        }
    }

    private mutating func reloadFence(from config: String?) {
        do throws(ConfigurationError) {
            units.setFence(try Configuration(readingFrom: config).fence.map { UnitName($0) })
        } catch {
            log(.error, "\(error.description); the old Fence= stays in force")
        }
    }

    /// Gathers the input of the next step. The files are read before the units, because a stopped unit
    /// stays down only if its gate was already closed. The lease is read last, so that a slow call
    /// cannot leave it outdated.
    private mutating func observe() throws(SystemError) {
        seen.files = files.state
        seen.isCurrent = units.update(seen.files, timeout: timeout)
        seen.set = units.set
        seen.units = units.states
        seen.receivesEventsSince = units.receivesEventsSince
        if seen.isCurrent, generation != units.generation { try adoptSet() }
        try examineProcesses()
        failedTurns = units.error == nil ? 0 : failedTurns + 1
        // Do not warn at once, because systemd is briefly unresponsive during each reload.
        if failedTurns == 25, let error = units.error {
            log(.warning, "cannot read the state of the units: \(error)")
        }
        readHold()
        invariant(hold != nil || seen.hold == .none, "\(seen.hold) without a connection")
        seen.stopRequest = StopRequest(in: runtime)
        seen.isJobAllowed = !FileSystem.exists("\(runtime)/\(JobBlock.fileName)")
        lease.fetchNames(hasFollowerUnits: !seen.set.follower.units.isEmpty)
        seen.lease = lease.times()
        seen.environments = lease.environments(seen.lease)
    }

    /// How long a call to systemd may take. A turn makes several calls, and must still finish before
    /// the watchdog expires or the units have to stop.
    private var timeout: TimeSpan {
        let longest = min(.seconds(2), (notifier.watchdogInterval ?? .seconds(4)) / 2)
        guard seen.files.listed != nil else { return longest }
        return min(longest, ((seen.lease?.stopAt ?? .zero) - .now()) / 4)
    }

    /// Looks for what systemd cannot see: work outside the units, and scripts without their daemon.
    private mutating func examineProcesses() throws(SystemError) {
        let escapedWork = escapes.update(seen, systemd: &units, at: .now())
        if escapedWork != seen.files.escapedWork {
            try files.write(.containers, escapedWork)
            seen.files.escapedWork = escapedWork
        }
        let outlived: [UnitName] = sessions.outlived(in: escapedWork) {
            SymbolicLink.target(of: $0.invocationLink)
        }
        for session in outlived { units.stop(session, alone: false) }
        guard seen.isCurrent else { return }
        // A dead daemon's children may still hold its port. Once they are gone, the init script is
        // restarted as after any other crash.
        for unit in scripts.update(seen, at: .now()) {
            log(.warning, "the main process of \(unit) has died: killing its other processes")
            ControlGroups(of: [unit]).kill()
        }
    }

    /// Updates everything that depends on the definitions of the units, after those have changed.
    private mutating func adoptSet() throws(SystemError) {
        generation = units.generation
        setupFindings = seen.set.setupFindings(runtime: runtime)
        try files.write(.fence, seen.set.fence)
        seen.files.fence = seen.set.fence
        guard writesGates, !seen.isShuttingDown else { return }
        if GateFiles(instance: seen.set.instance).update(to: seen.set.missingGates) {
            units.reload()
        }
    }

    private mutating func readHold() {
        if hold == nil, holdRetryAt <= .now() {
            hold = try? Hold(
                socket: socket,
                timeout: Duration(Self.pollInterval.polling),
                loss: .atExpiry
            )
        }
        do throws(ClientError) {
            while let notice = try hold?.next(timeout: .zero) {
                switch notice {
                case .held:
                    seen.hold = .held
                    lastError = ""
                case .letGo: seen.hold = .letGo
                case .lost: seen.hold = .lost
                case .gap: dropHold()
                }
            }
        } catch {
            if "\(error)" != lastError { log(.warning, "\(error)") }
            lastError = "\(error)"
            if case .answered = error { holdRetryAt = .now() + .milliseconds(500) }
            dropHold()
        }
    }

    private mutating func dropHold() {
        hold = nil
        seen.hold = .none
    }

    private mutating func perform(_ action: Supervisor.Action) throws(SystemError) {
        switch action {
        case .list(let names?): try files.write(.units, names)
        case .list(nil): try files.remove(.units)
        case .setEnvironment(let side, let text): try files.write(side.environment, text)
        case .prepare(let epoch):
            timers.prepare(seen.set)
            try files.prepare(epoch: epoch)
        case .open(let side): try files.open(side)
        case .close(let side): try files.close(side)
        case .note(let notes): try files.write(.notes, notes)
        case .start(let unit): units.start(unit)
        case .startAlone(let unit): units.start(unit, alone: true)
        case .restart(let unit): units.restart(unit)
        case .stop(let unit, let alone): units.stop(unit, alone: alone)
        case .thaw(let unit): units.thaw(unit)
        case .terminate(let unit):
            ControlGroups(of: [unit], escapedWork: files.escapedWork).terminate()
        case .kill(let names):
            let killed = ControlGroups(of: names, escapedWork: files.escapedWork).kill().joined(
                separator: " "
            )
            if !killed.isEmpty { log(.warning, "killed the remaining processes of \(killed)") }
        case .fence: files.fence()
        case .mark(let unit, let marker): try files.mark(unit, marker)
        case .reportFailedDemotion(let names): try files.write(.undemoted, names)
        case .clearDemotion: try files.clearDemotion()
        case .letGo: dropHold()
        case .log(let text): log(.notice, text)
        case .warn(let text): log(.warning, text)
        case .exit: break
        }
    }

    /// Writes the report for the daemon and electctl, and the line that `systemctl status` shows.
    private mutating func publish() throws(SystemError) {
        stuck.update(seen, at: .now())
        if seen.files.listed == nil {
            timers.importRuns(seen.set)
        } else {
            timers.skipWhileStopped(seen)
        }
        let states =
            seen.targetLine + seen.states + seen.memberLines(lastRuns: timers.lastRuns(seen.set))
        let findings = [
            stuck.lines, readiness.failures.lines, setupFindings, escapes.lines, scripts.lines,
        ]
        let new = UnitReport(states + findings.joined())
        if new != report {
            for line in new.lines where report?.lines.contains(line) != true { logFinding(line) }
            report = new
            try files.write(.report, new)
            try files.write(.status, new.statusLines.text)
        }
        let target = seen.set.leader.target
        notifier.status =
            seen.files.gates[.leader].map {
                "This host leads under epoch \($0.epoch): \(target) is up"
            }
            ?? seen.files.listed.map { "Stopping \($0.joined(separator: " "))" }
            ?? "\(target) is down"
    }

    /// Logs the findings of which systemd's own messages say nothing.
    private func logFinding(_ line: UnitReport.Line) {
        if line.kind == .escapes {
            log(
                .warning,
                "\(EscapingCommand.warning(line.unit, cause: line.detail)); \(EscapingCommand.advice)"
            )
        } else if line.kind == .refused {
            log(.error, "\(EscapingCommand.refusal(line.unit)); \(JobState.containerAdvice)")
        } else if line.kind == .twoClusters {
            log(
                .error,
                "\(line.unit) belongs to two clusters: \(line.detail); see \(command: "electctl doctor")"
            )
        } else if line.statement == .unobserved {
            log(
                .warning,
                "\(line.unit) ended while electd-switch was away, perhaps on purpose: it stays down until it is started"
            )
        }
    }

    /// Whether no unit is enabled or running, and the leader target is not about to start or stop.
    /// Then only an event can bring work: enabling a unit reloads systemd, and electd announces a
    /// new role.
    private mutating func isIdle() -> Bool {
        let target = seen.set.leader.target
        let hasLeaderUnits =
            !seen.set.leader.members.isEmpty
            || seen.all(.leader).contains { $0 != target && !seen[$0].hasEnded }
        guard !hasLeaderUnits, seen.set.follower.units.isEmpty, !seen.isShuttingDown,
            hold?.descriptor != nil
        else { return false }
        return seen.hold == .held ? seen.files.gates[.leader] != nil : seen.files.listed == nil
    }

    private mutating func wait() {
        var limit =
            seen.set.follower.units.isEmpty ? Self.pollInterval.normal : Self.pollInterval.following
        var feedAt = notifier.due
        if isIdle() {
            limit = Self.pollInterval.idle
            // Feed the watchdog after half of its timeout instead of a quarter.
            if let timeout = notifier.watchdogInterval { feedAt = feedAt + timeout / 4 }
        }
        let lacksNames = seen.lease != nil && seen.environments.isEmpty
        if supervisor.isPolling || units.hasWork || lacksNames { limit = Self.pollInterval.polling }
        if hold == nil {
            // Reconnect soon, because a restart of the daemon takes only milliseconds. The
            // notification wakes systemd, which may otherwise restart the daemon 250 ms late.
            limit = min(limit, Self.pollInterval.polling * 2)
            notifier.notify("WATCHDOG=1")
        }
        if let lease = seen.lease {
            let isOpen = seen.files.gates[.leader] != nil
            let now = Instant.now()
            // Poll for an overdue renewal of the lease, because no event announces it.
            if !isOpen, lease.stopAt <= now { limit = Self.pollInterval.polling }
            limit = min(limit, (isOpen || now < lease.stopAt ? lease.stopAt : lease.killAt) - now)
        }
        let watched = [
            signals.descriptor.rawValue, units.descriptor, readiness.descriptor,
            hold?.descriptor?.rawValue,
        ]
        waitForInput(at: watched, timeout: min(limit, feedAt - .now()))
    }
}
