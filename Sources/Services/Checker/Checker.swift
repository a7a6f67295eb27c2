// SPDX-License-Identifier: Apache-2.0

package import Config
package import Control
import ElectClient
import Glibc
import Linux

/// Runs the checks of `[Ready]`, and reports their results to electd.
package struct Checker {
    private let log: (String) -> Void
    private let notifier = Notifier()

    package init(log: @escaping (String) -> Void) { self.log = log }

    /// Returns after SIGTERM or SIGINT, or at once if there is nothing to check.
    package func run(_ configuration: Configuration) throws(Failure) {
        let settings = configuration.ready
        guard !settings.checks.isEmpty else {
            notifier.finishTurn()
            return log("nothing to check: [Ready] has no Unit=, Link= or Command=")
        }
        let user = try Self.user(by: settings)
        let checks = settings.checks.map { Check($0, settings, user: user) }
        defer { for check in checks { check.kill() } }
        do throws(SystemError) {
            try run(checks, ReadyReporter(socket: configuration.socket))
        } catch {
            throw Failure(.failure, error.description)
        }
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

    private func run(_ checks: [Check], _ reporter: ReadyReporter) throws(SystemError) {
        // If SIGCHLD was inherited as ignored, no exit status could be read.
        signal(SIGCHLD, SIG_DFL)
        // Otherwise a command such as systemctl(1) would speak for this service.
        unsafe unsetenv("NOTIFY_SOCKET")
        let signals = try SignalSource([SIGTERM, SIGINT, SIGCHLD])
        let links = try InterfaceChanges()
        var poller = try Poller()
        try poller.add(signals.descriptor, .readable, token: 0)
        try poller.add(links.descriptor, .readable, token: 1)
        var logged: String?
        while true {
            while let number = try signals.next() { if number != SIGCHLD { return } }
            while let news = try? Children.next() { for check in checks { check.note(news) } }
            // The change only wakes this loop, which looks at every link.
            _ = try links.concern(0)
            for check in checks { check.advance(at: .now()) }
            reporter.state(checks.compactMap(\.statement))
            let failure = reporter.failure?.description
            if let failure, failure != logged { log("cannot report: \(failure)") }
            logged = failure
            notifier.finishTurn()
            let due = checks.reduce(min(reporter.due, notifier.due)) { min($0, $1.due) }
            _ = try poller.wait(timeout: due - .now())
        }
    }
}
