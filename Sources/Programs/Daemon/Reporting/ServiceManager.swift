// SPDX-License-Identifier: Apache-2.0

import Control
import Linux
import Systemd

/// Reports readiness, state and liveness to the service manager.
///
/// The watchdog gets its message after a whole turn of the event loop, if the timer has fired since
/// the last message. It does not depend on a quorum; otherwise a host that is cut off would restart
/// forever. It does not depend on a sync either, because heartbeats do not wait for the disk.
final class ServiceManager {
    private let notifier: Notifier
    private var timerHasFired = true
    private var wasReloadRefused = false
    private var isStopping = false

    init(_ notifier: Notifier = Notifier()) { self.notifier = notifier }

    var timer: Timer { Timer("the watchdog") { self.deadline } }

    var deadline: Instant { notifier.due }

    func ready(_ status: Status, at now: Instant) {
        update(status)
        finishTurn(at: now)
    }

    func update(_ status: Status) {
        guard notifier.isSupervised, !isStopping else { return }
        notifier.status = status.managerLine + (wasReloadRefused ? " configuration=refused" : "")
    }

    func recordTimerExpiry() { timerHasFired = true }

    func finishTurn(at now: Instant) {
        if notifier.sendDueNotifications(at: now, isHealthy: timerHasFired) {
            timerHasFired = false
        }
    }

    /// - Parameter reload: returns whether the configuration was accepted.
    func reload(_ reload: () -> Bool, status: () -> Status) {
        notifier.notifyReloading(at: monotonicMicroseconds())
        wasReloadRefused = !reload()
        update(status())
    }

    func stopping(within span: TimeSpan) {
        guard !isStopping else { return }
        isStopping = true
        let microseconds = (span + .seconds(1)).wholeMicroseconds
        notifier.notify("STOPPING=1", "EXTEND_TIMEOUT_USEC=\(microseconds)")
    }

    /// Says why the daemon exits for good. `systemctl status` keeps showing the last status line,
    /// which would otherwise describe a cluster that this host is no longer in.
    func exiting(because reason: String) {
        notifier.status = nil
        isStopping = true
        notifier.notify("STATUS=\(reason.printable)")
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
        // The fields above already show what a mere warning is about.
        guard let diagnosis, diagnosis.severity == .fault else { return line }
        return "\(line): \(diagnosis.line.printable)"
    }
}
