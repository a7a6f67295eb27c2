// SPDX-License-Identifier: Apache-2.0

internal import Control
internal import Election
internal import Systemd

/// Reports readiness, state and liveness to the service manager.
///
/// The watchdog gets its message after a whole turn of the event loop, if the timer has fired since
/// the last message and the worker thread runs. It does not depend on a quorum; otherwise a host
/// that is cut off would restart forever. It does not depend on a sync either, because heartbeats
/// do not wait for the disk.
final class ServiceManager {
    private let notifier: Notifier
    private let interval: Span?
    private var feedAt = Instant.zero
    private var timerHasRung = false
    /// `READY=1` could not be sent yet.
    private var owesReady = false
    /// The lines of `systemctl status`: the one that was sent last, and the one to send.
    private var shown = ""
    private var line = ""
    private var refused = false
    private var isStopping = false

    /// The time until a watchdog message that could not be sent is repeated.
    private static let again = Span.milliseconds(100)

    init(_ notifier: Notifier = Notifier()) {
        self.notifier = notifier
        interval = notifier.watchdogInterval.map { $0 / 2 }
    }

    var deadline: Instant? { interval.map { _ in feedAt } }

    func ready(_ status: Status, at now: Instant) {
        note(status)
        sayReady()
        if let interval { feedAt = now + interval }
    }

    func note(_ status: Status) {
        guard notifier.isSupervised else { return }
        line = status.managerLine + (refused ? " configuration=refused" : "")
    }

    func heardTimer() { timerHasRung = true }

    func finishTurn(canStore: Bool, at now: Instant) {
        if owesReady { sayReady() }
        if line != shown, !isStopping, notifier.say("STATUS=\(line)") { shown = line }
        guard let interval, feedAt <= now, timerHasRung, canStore else { return }
        let isFed = notifier.say("WATCHDOG=1")
        timerHasRung = false
        feedAt = now + (isFed ? interval : min(interval, Self.again))
    }

    /// - Parameter reload: returns whether the configuration was accepted.
    func reload(_ reload: () -> Bool, status: () -> Status) {
        notifier.sayReloading()
        refused = !reload()
        note(status())
        sayReady()
    }

    private func sayReady() {
        shown = line
        owesReady = !notifier.say("READY=1", "STATUS=\(line)") && notifier.isSupervised
    }

    func stopping(within span: Span) {
        guard !isStopping else { return }
        isStopping = true
        let microseconds = (span + .seconds(1)).wholeMicroseconds
        notifier.say("STOPPING=1", "EXTEND_TIMEOUT_USEC=\(microseconds)")
    }
}

extension Status {
    var managerLine: String {
        let leader = answer.leader ?? "none"
        let voters = "\(quorum.reachable)/\(quorum.voters)"
        let hasQuorum = quorum.voters > 0 && quorum.reachable >= quorum.needed
        let line =
            "leader=\(leader) epoch=\(answer.epoch) role=\(answer.role.rawValue) "
            + "voters=\(voters) quorum=\(hasQuorum ? "ok" : "no")"
            + (unreadyReasons.isEmpty ? "" : " ready=no")
        // Before there is a cluster, only the reason is useful.
        return answer.epoch == 0 ? "\(line): \(text)" : line
    }
}
