// SPDX-License-Identifier: Apache-2.0

package import Config
package import Control
import ElectClient
import Glibc
import Linux
import SystemPackage

/// Asks systemd for the state of units, without a new process for each question. It never waits.
package protocol UnitQuestions: AnyObject {
    /// Readable when an answer may have arrived.
    var descriptor: Int32? { get }
    /// Returns the number of the question; nil if it cannot be sent.
    func ask(_ unit: String) -> UInt64?
    func nextAnswer() -> (question: UInt64, isActive: Bool)?
}

/// Runs the checks of `[Ready]`, and reports their results to electd.
package struct Checker {
    private let units: (any UnitQuestions)?
    private let log: (String) -> Void
    private let notifier = Notifier(mayBeWrapped: true)

    /// - Parameter units: nil runs systemctl(1), for a static program that has no libsystemd.
    package init(units: (any UnitQuestions)? = nil, log: @escaping (String) -> Void) {
        (self.units, self.log) = (units, log)
    }

    /// Returns after SIGTERM or SIGINT, or at once if there is nothing to check.
    package func run(_ configuration: Configuration) throws(Failure) {
        let settings = configuration.ready
        guard !settings.checks.isEmpty else {
            notifier.finishOnlyTurn()
            return log("nothing to check: [Ready] has no Unit=, Link= or Command=")
        }
        let user = try Self.user(by: settings)
        let checks = settings.checks.map { Check($0, settings, user: user, units: units) }
        defer { for check in checks { check.kill() } }
        do throws(SystemError) {
            try run(checks, socket: configuration.socket)
        } catch {
            throw Failure(.failure, error.description)
        }
    }

    /// A new checker has no results for a while. So on a leader the watchdog waits as long as the
    /// lease, and a pause that the lease survives ends no job.
    private func extraTime(_ page: LeaseFields?) -> Span {
        guard let page, let limit = notifier.watchdogInterval else { return .zero }
        return max(.zero, Instant(page.validUntil) - Instant(page.writtenAt) - limit)
    }

    /// The user of the commands; nil for that of this process.
    private static func user(by settings: ReadySettings) throws(Failure) -> String? {
        let own = effectiveUser()
        if settings.values(of: .command).isEmpty || settings.user == nil && own != 0 { return nil }
        let standard = Launch.userID(named: "electd-check") == nil ? "nobody" : "electd-check"
        let name = settings.user ?? standard
        guard let id = Launch.userID(named: name) else {
            throw Failure(.configuration, "/etc/passwd has no user \(name): set User= in [Ready]")
        }
        guard own == 0 || own == id else {
            throw Failure(.configuration, "cannot run commands as \(name): run this as root")
        }
        return own == id ? nil : name
    }

    private func run(_ checks: [Check], socket: String) throws(SystemError) {
        let reporter = ReadyReporter(socket: socket)
        // If SIGCHLD was inherited as ignored, no exit status could be read.
        signal(SIGCHLD, SIG_DFL)
        // Otherwise a command such as systemctl(1) would speak for this service.
        for name in ["NOTIFY_SOCKET", "WATCHDOG_USEC", "WATCHDOG_PID"] { unsafe unsetenv(name) }
        let signals = try SignalSource([SIGTERM, SIGINT, SIGCHLD])
        let links = try InterfaceChanges()
        // So this process learns when the last process of a killed command has ended.
        try Children.adoptOrphans()
        var page: LeasePageReader?
        var logged: String?
        while true {
            while let number = try signals.next() { if number != SIGCHLD { return } }
            while let news = try? Children.next() { for check in checks { check.note(news) } }
            while let (question, isActive) = units?.nextAnswer() {
                for check in checks { check.note(answerTo: question, isActive: isActive) }
            }
            // The change only wakes this loop, which looks at every link.
            _ = try links.concern(0)
            for check in checks { check.advance(at: .now()) }
            reporter.state(checks.compactMap(\.statement))
            let failure = reporter.failure?.description
            if let failure, failure != logged { log("cannot report: \(failure)") }
            logged = failure
            if page == nil {
                page = try? LeasePageReader(path: LeasePageReader.path(beside: socket))
            }
            notifier.finishTurn(extraTime: page?.lease() == nil ? .zero : extraTime(page?.read()))
            let due = checks.reduce(min(reporter.due, notifier.due)) { min($0, $1.due) }
            let descriptors = [signals.descriptor.rawValue, links.descriptor.rawValue]
            waitForInput(at: descriptors + [units?.descriptor], timeout: due - .now())
        }
    }
}
