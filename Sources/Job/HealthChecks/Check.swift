// SPDX-License-Identifier: Apache-2.0

import Config
import Control
import Glibc
import JobTypes
import Linux

/// Tests one condition again and again, one test at a time.
final class Check {
    private enum Test {
        case command(CommandGuard)
        case query(UInt64)
        /// The command has timed out and was killed, but has not ended yet. A process that waits
        /// for a hung disk survives SIGKILL.
        case killed(CommandGuard)
    }

    let condition: ReadySettings.Condition
    var settings: ReadySettings {
        didSet { due = min(due, .now() + settings.interval) }
    }
    /// The user that runs the command; nil for the user of this process.
    var user: String?
    /// The descriptor for everything that a command prints; nil discards it.
    var output: Int32?
    private let units: (any UnitStateQueries)?
    private let began = Instant.now()
    private var test: Test?
    /// Whether the next test waits for the end of a killed one.
    private var isDelayed = false
    private var hasExtraTime = false
    /// When the last test passed; nil if it failed, or none has finished yet.
    private var passedAt: Instant?
    private var failures = 0
    private var lastFailure: String?
    private(set) var due = Instant.zero
    /// What to report to electd; nil before the first result.
    private(set) var report: SetReady?

    /// If this process wakes up late by more than this, the whole host may have stalled. A running
    /// test then gets one more interval instead of timing out.
    private static let stallThreshold = TimeSpan.milliseconds(100)

    init(
        _ condition: ReadySettings.Condition,
        _ settings: ReadySettings,
        units: (any UnitStateQueries)?
    ) {
        self.condition = condition
        self.settings = settings
        self.units = units
    }

    var isTesting: Bool { test != nil }

    func advance(at now: Instant) {
        runTests(at: now)
        // A new checker holds back its first failures while electd may still have a valid result of
        // the previous checker. Once that has expired, the host is not ready anyway, and its status
        // must say why.
        if report == nil, let lastFailure, began + settings.validity <= now {
            updateReport(lastFailure)
        }
    }

    private func runTests(at now: Instant) {
        let isDue = due <= now
        let isLate = due + Self.stallThreshold < now
        if isDue { due = now + settings.interval }
        if condition.kind == .link {
            return updateReport(InterfaceAddress.linkFailure(of: condition.value))
        }
        switch test {
        case nil: break
        case .killed(let running):
            if isDue { recordResult(running.reasonStillRunning) }
            return
        case .command, .query:
            guard isDue else { return }
            if isLate, !hasExtraTime { return hasExtraTime = true }
            if !awaitsSystemd(at: now) {
                recordResult("did not end within \(settings.interval.timeSpan)")
            }
            kill()
            isDelayed = true
        }
        guard test == nil, isDue || isDelayed else { return }
        isDelayed = false
        hasExtraTime = false
        due = now + settings.interval
        start()
    }

    private func start() {
        let isUnit = condition.kind == .unit
        if isUnit, let query = units?.ask(condition.value) { return test = .query(query) }
        // Pass the command in the environment. In the shell's arguments, a check that uses
        // `pgrep -f` would match itself.
        let shell = ["/bin/sh", "-c", #"eval "unset ELECTD_COMMAND; $ELECTD_COMMAND""#]
        var launch = Launch(isUnit ? ["systemctl", "is-active", "--", condition.value] : shell)
        launch.streams = (nil, output, output)
        launch.group = .detached
        launch.signalAtParentEnd = SIGKILL
        // Do not drop privileges for systemctl, because only root can reach systemd without a D-Bus
        // daemon.
        launch.user = isUnit ? nil : user
        do {
            test = .command(
                try CommandGuard(launch, variables: ["ELECTD_COMMAND": condition.value])
            )
        } catch {
            recordResult(error.description)
        }
    }

    func handle(_ change: Children.StateChange) {
        guard let status = change.status else { return }
        switch test {
        case .killed(let running) where running.process == change.process: test = nil
        case .command(let running) where running.process == change.process:
            test = nil
            // systemctl exits with 1 if it cannot reach systemd, and with 3 for an inactive unit.
            if status == 1, awaitsSystemd(at: .now()) { return }
            let failure = condition.kind == .unit ? "not active" : "exit status \(status)"
            recordResult(status == 0 ? nil : failure)
        default: break
        }
    }

    func handle(answerTo query: UInt64, isActive: Bool) {
        guard case .query(query) = test else { return }
        test = nil
        recordResult(isActive ? nil : "not active")
    }

    /// Ends the test without a result.
    func kill() {
        if case .query = test { test = nil }
        guard case .command(let running) = test else { return }
        running.killCommand()
        test = .killed(running)
    }

    /// Whether the check of a unit should keep waiting for a reply. systemd does not answer during
    /// a reload, which says nothing about the unit.
    private func awaitsSystemd(at now: Instant) -> Bool {
        guard condition.kind == .unit, let passedAt else { return false }
        return now < passedAt + settings.interval + ReadySettings.systemdTimeout
    }

    private func recordResult(_ failure: String?) {
        passedAt = failure == nil ? .now() : nil
        failures = failure == nil ? 0 : failures + 1
        lastFailure = failure
        if failure == nil || failures >= settings.failures || report?.isReady == false {
            updateReport(failure)
        }
    }

    private func updateReport(_ failure: String?) {
        report = SetReady(
            name: condition.name,
            isReady: failure == nil,
            reason: failure,
            milliseconds: UInt64(settings.validity.millisecondsUp)
        )
    }
}

extension Configuration {
    /// The user of the commands; nil for that of this process.
    func userOfChecks() throws(Failure) -> String? {
        if let problem = userProblem(exists: Launch.hasUser) {
            throw Failure(.configuration, problem.description)
        }
        let own = effectiveUser()
        if ready.values(of: .command).isEmpty || ready.user == nil && own != 0 { return nil }
        let name = ready.user ?? (Launch.hasUser("electd-check") ? "electd-check" : "nobody")
        guard let id = Launch.userID(named: name) else {
            throw Failure(.configuration, "/etc/passwd has no user \(name): set User= in [Ready]")
        }
        guard own == 0 || own == id else {
            throw Failure(.configuration, "cannot run commands as \(name): run this as root")
        }
        return own == id ? nil : name
    }
}

/// Prepares this process to start commands, and returns the signals that it must handle.
func prepareForChecks() throws(SystemError) -> SignalSource {
    // If SIGCHLD was inherited as ignored, no exit status could be read.
    Signals.restoreDefault(SIGCHLD)
    // Hide these variables, or a command such as systemctl(1) would send notifications to systemd
    // in the name of this service.
    for name in ["NOTIFY_SOCKET", "WATCHDOG_USEC", "WATCHDOG_PID"] {
        ProcessEnvironment[name] = nil
    }
    return try SignalSource([SIGTERM, SIGINT, SIGHUP, SIGCHLD])
}
