// SPDX-License-Identifier: Apache-2.0

import ArgumentParser
import Config
import Control
import ElectClient
import Glibc
import Linux

struct CheckCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "check",
        abstract: "Run the checks of [Ready] in electd.conf, and report the results to electd.",
        discussion: """
            Runs until SIGTERM or SIGINT, or exits at once if there is nothing to check. With systemd, \
            electd.service starts this command.
            """
    )

    @OptionGroup var file: ConfigurationOption

    func run() throws {
        let configuration = try file.read()
        let settings = configuration.ready
        guard !settings.checks.isEmpty else {
            return standardError("nothing to check: [Ready] has no Unit=, Link= or Command=")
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
        let standard = Shell.userID(named: "electd-check") == nil ? "nobody" : "electd-check"
        let name = settings.user ?? standard
        guard let id = Shell.userID(named: name) else {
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
            if let failure, failure != logged { standardError("cannot report: \(failure)") }
            logged = failure
            let due = checks.reduce(reporter.due) { min($0, $1.due) }
            _ = try poller.wait(timeout: due - .now())
        }
    }
}

/// Tests one condition again and again.
private final class Check {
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
        do throws(SystemError) {
            // Only root can ask systemd on a host without D-Bus. The name contains no quote.
            process =
                condition.kind == .unit
                ? try Shell.start("exec systemctl is-active -- '\(condition.value)'", as: nil)
                : try Shell.start(condition.value, as: user)
        } catch {
            count(error.description)
        }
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
