// SPDX-License-Identifier: Apache-2.0

import Config
import Control
import Glibc
import Linux

/// Tests one condition again and again, one test at a time.
final class Check {
    private enum Test: Equatable {
        case process(Int32)
        case question(UInt64)
    }

    private let condition: ReadySettings.Condition
    private let settings: ReadySettings
    private let user: String?
    private let units: (any UnitQuestions)?
    private var test: Test?
    /// The process group of the last test. A process that waits for a hung disk survives SIGKILL.
    private var killedGroup: Int32?
    /// Whether the next test waits for the end of that group.
    private var isDelayed = false
    private var failures = 0
    private(set) var due = Instant.zero
    /// Nil before the first result.
    private(set) var statement: SetReady?

    init(
        _ condition: ReadySettings.Condition,
        _ settings: ReadySettings,
        user: String?,
        units: (any UnitQuestions)?
    ) {
        (self.condition, self.settings, self.user, self.units) = (condition, settings, user, units)
    }

    func advance(at now: Instant) {
        let isDue = due <= now
        if isDue { due = now + settings.interval }
        if condition.kind == .link {
            return state(InterfaceAddress.linkFailure(of: condition.value))
        }
        if isDue, test != nil {
            count("did not end within \(settings.interval.timeSpan)")
            kill()
        }
        if let group = killedGroup, Glibc.kill(-group, 0) == 0 {
            if isDue, isDelayed { count(Self.failure(ofGroup: group)) }
            isDelayed = isDelayed || isDue
            return
        }
        killedGroup = nil
        guard isDue || isDelayed else { return }
        (isDelayed, due) = (false, now + settings.interval)
        start()
    }

    private static func failure(ofGroup group: Int32) -> String {
        let left = ProcessStatus.all(inGroup: group)
        return (left.first(where: \.isWaiting) ?? left.first).map {
            "\($0.waitingText); \(ProcessStatus.advice)"
        } ?? "its last run has not ended"
    }

    private func start() {
        let isUnit = condition.kind == .unit
        if isUnit, let question = units?.ask(condition.value) { return test = .question(question) }
        var launch = Launch(
            (isUnit ? ["systemctl", "is-active", "--"] : ["/bin/sh", "-c"]) + [condition.value]
        )
        launch.streams = (nil, nil, nil)
        (launch.group, launch.signalAtParentEnd) = (.detached, SIGKILL)
        // Only root can ask systemd on a host without D-Bus.
        launch.user = isUnit ? nil : user
        do { test = .process(try launch.start()) } catch { count(error.description) }
    }

    func note(_ news: Children.News) {
        guard test == .process(news.process), let status = news.status else { return }
        kill()
        count(status == 0 ? nil : condition.kind == .unit ? "not active" : "exit status \(status)")
    }

    func note(answerTo question: UInt64, isActive: Bool) {
        guard test == .question(question) else { return }
        test = nil
        count(isActive ? nil : "not active")
    }

    /// Ends the test, and the processes that it has left in its group.
    func kill() {
        guard case .process(let process)? = test.take() else { return }
        if Glibc.kill(-process, SIGKILL) == 0 { killedGroup = process }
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
