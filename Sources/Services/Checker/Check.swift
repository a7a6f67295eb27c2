// SPDX-License-Identifier: Apache-2.0

import Config
import Control
import Glibc
import Linux

/// Tests one condition again and again.
final class Check {
    private let condition: ReadySettings.Condition
    private let settings: ReadySettings
    private let user: String?
    private var process: Int32?
    private var failures = 0
    private(set) var due = Instant.zero
    /// Nil before the first result.
    private(set) var statement: SetReady?

    init(_ condition: ReadySettings.Condition, _ settings: ReadySettings, user: String?) {
        (self.condition, self.settings, self.user) = (condition, settings, user)
    }

    func advance(at now: Instant) {
        let isDue = due <= now
        if isDue { due = now + settings.interval }
        if condition.kind == .link {
            state(InterfaceAddress.linkFailure(of: condition.value))
        } else if isDue {
            if process != nil { count("did not end within \(settings.interval.timeSpan)") }
            kill()
            start()
        }
    }

    private func start() {
        // Only root can ask systemd on a host without D-Bus.
        let isUnit = condition.kind == .unit
        var launch = Launch(
            (isUnit ? ["systemctl", "is-active", "--"] : ["/bin/sh", "-c"]) + [condition.value]
        )
        launch.streams = (nil, nil, nil)
        (launch.group, launch.signalAtParentEnd) = (.detached, SIGKILL)
        launch.user = isUnit ? nil : user
        do { process = try launch.start() } catch { count(error.description) }
    }

    func note(_ news: Children.News) {
        guard news.process == process, let status = news.status else { return }
        kill()
        count(status == 0 ? nil : condition.kind == .unit ? "not active" : "exit status \(status)")
    }

    /// Ends the command, and the processes that it has left in its group.
    func kill() {
        if let process { Glibc.kill(-process, SIGKILL) }
        process = nil
    }

    private func count(_ failure: String?) {
        failures = failure == nil ? 0 : failures + 1
        if failure == nil || failures >= settings.failures { state(failure) }
    }

    private func state(_ failure: String?) {
        statement = SetReady(
            name: condition.name,
            isReady: failure == nil,
            reason: failure,
            milliseconds: UInt64(settings.validity.millisecondsUp)
        )
    }
}
