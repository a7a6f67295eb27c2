// SPDX-License-Identifier: Apache-2.0

package import Config
package import Control
import ElectClient
import Glibc
import JobTypes
import Linux
import SystemPackage

/// Asks systemd for the state of units, without a new process for each query. It never waits.
package protocol UnitStateQueries: AnyObject {
    /// Readable when an answer may have arrived.
    var descriptor: Int32? { get }
    /// Returns the number of the query; nil if it cannot be sent.
    func ask(_ unit: String) -> UInt64?
    func nextAnswer() -> (query: UInt64, isActive: Bool)?
}

/// Runs the checks of `[Ready]`, and reports their results to electd.
package struct Checker {
    private let units: (any UnitStateQueries)?
    private let log: (String) -> Void
    private let notifier = Notifier(mayBeWrapped: true)
    /// Sent while no check has a result. electd ignores it, but its reply shows whether the
    /// configuration was reloaded.
    private static let placeholderReport = SetReady(name: "Unit=", isReady: true)
    /// Sandboxes such as gVisor refuse netlink's notifications, so there the links are polled.
    private static let linkPollInterval = TimeSpan.milliseconds(100)

    /// - Parameter units: nil runs systemctl(1), for a static program that has no libsystemd.
    package init(units: (any UnitStateQueries)? = nil, log: @escaping (String) -> Void) {
        self.units = units
        self.log = log
    }

    package static let nothingToCheck = "nothing to check: [Ready] has no Unit=, Link= or Command="

    /// Returns after SIGTERM or SIGINT, or at once if there is nothing to check.
    ///
    /// - Parameter read: called again at SIGHUP, and whenever electd has read its configuration.
    package func run(read: () throws(Failure) -> Configuration) throws(Failure) {
        let configuration = try read()
        var checks = try self.checks(of: configuration, keeping: [])
        guard !checks.isEmpty else {
            notifier.notifyReadyBeforeExit()
            return log(Self.nothingToCheck)
        }
        defer { for check in checks { check.kill() } }
        do throws(SystemError) {
            try run(&checks, socket: configuration.socket, read: read)
        } catch {
            throw Failure(.failure, error.description)
        }
    }

    /// Creates the checks of a configuration. One that was configured before keeps its result and
    /// its running test.
    private func checks(
        of configuration: Configuration,
        keeping old: [Check]
    ) throws(Failure) -> [Check] {
        let settings = configuration.ready
        let user = try configuration.userOfChecks()
        for check in old where !settings.checks.contains(check.condition) { check.kill() }
        return settings.checks.map { condition in
            let kept = old.first { $0.condition == condition }
            let check = kept ?? Check(condition, settings, units: units)
            check.settings = settings
            check.user = user
            return check
        }
    }

    /// How much to extend systemd's watchdog timeout on a leader, so that it is as long as the
    /// lease. A restarted checker has no results at first, so a watchdog restart could otherwise
    /// stop the job after a stall that the lease survives.
    private func extraTime(_ page: LeaseFields?) -> TimeSpan {
        guard let page, let limit = notifier.watchdogInterval else { return .zero }
        return max(.zero, Instant(page.validUntil) - Instant(page.writtenAt) - limit)
    }

    private func run(
        _ checks: inout [Check],
        socket: String,
        read: () throws(Failure) -> Configuration
    ) throws(SystemError) {
        let reporter = ReadyReporter(socket: socket)
        let signals = try prepareForChecks()
        var links: InterfaceChanges?
        var page: LeasePageReader?
        var logged: String?
        var configuredAt: UInt64?
        while true {
            var mustRead = reporter.configuredAt != configuredAt
            configuredAt = reporter.configuredAt
            while let number = try signals.next() {
                if number == SIGHUP { mustRead = true } else if number != SIGCHLD { return }
            }
            do throws(Failure) {
                if mustRead { checks = try self.checks(of: read(), keeping: checks) }
            } catch {
                log("\(error.message); the old checks continue")
            }
            while let change = try? Children.next() { for check in checks { check.handle(change) } }
            while let (query, isActive) = units?.nextAnswer() {
                for check in checks { check.handle(answerTo: query, isActive: isActive) }
            }
            if links == nil { links = try? InterfaceChanges() }
            // The change only wakes this loop, which looks at every link.
            _ = try links?.drainAndCheck(interface: 0)
            if page == nil {
                page = try? LeasePageReader(path: LeasePageReader.path(beside: socket))
            }
            for check in checks { check.advance(at: .now()) }
            let reports = checks.compactMap(\.report)
            reporter.state(reports.isEmpty ? [Self.placeholderReport] : reports)
            let failure = reporter.failure?.description
            if let failure, failure != logged { log("cannot report: \(failure)") }
            logged = failure
            notifier.sendDueNotifications(extraTime: extraTime(page?.leaseForRunningJob()))
            if reporter.configuredAt != configuredAt { continue }
            var due = checks.reduce(min(reporter.due, notifier.due)) { min($0, $1.due) }
            if links == nil, checks.contains(where: { $0.condition.kind == .link }) {
                due = min(due, .now() + Self.linkPollInterval)
            }
            let descriptors = [signals.descriptor.rawValue, links?.descriptor.rawValue]
            waitForInput(at: descriptors + [units?.descriptor], timeout: due - .now())
        }
    }
}
