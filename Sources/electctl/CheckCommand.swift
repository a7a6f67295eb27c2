// SPDX-License-Identifier: Apache-2.0

import ArgumentParser
import Config
import Control
import ElectTypes
import Glibc
import Linux
import Services

struct CheckCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "check",
        abstract: "Run the checks of [Ready] in electd.conf, and report the results to electd.",
        discussion: """
            Runs until SIGTERM or SIGINT, or exits at once if there is nothing to check. With systemd, \
            electd.service starts this command. To see why a check fails, add --once.
            """
    )

    @Flag(help: "Run each check once, and show its user, time, status and output. Report nothing.")
    var once = false
    @OptionGroup var file: ConfigurationOption

    func run() throws {
        guard once else { return try Checker(log: standardError).run(read: file.read) }
        let configuration = try file.read()
        if configuration.ready.checks.isEmpty { return standardError(Checker.nothingToCheck) }
        let ownUser = Look.program("id", "-un")?.split(separator: "\n").first ?? "\(geteuid())"
        if effectiveUser() == 0, (try? FileIdentity("/run/systemd/system")) != nil {
            try takeEnvironmentOfServices()
        } else if file.belongsToService {
            throw Failure(.refused, "only root can run the checks as electd-check.service does")
        }
        var hasPassed = true
        try SingleCheck.runAll(of: configuration) { check in
            hasPassed = hasPassed && check.failure == nil
            standardOutput(lines: check.lines(configuration.ready, ownUser: String(ownUser)))
        }
        if !hasPassed { throw Failure(.no) }
    }

    /// A check often fails only in the service, which lacks the PATH or the proxy of a terminal.
    ///
    /// The environment of the running service must not be copied: a check can name itself as the
    /// main process, and root would then run programs from its PATH.
    private func takeEnvironmentOfServices() throws(Failure) {
        guard let variables = Look.program("systemctl", "show-environment")?.split(separator: "\n")
        else { throw Failure(.failure, "cannot ask systemd for the environment of its services") }
        let dropIns = Look.program("systemctl", "show", "-P", "DropInPaths", "electd-check.service")
        for path in dropIns?.split(whereSeparator: \.isWhitespace) ?? [] {
            standardError("warning: \(path) changes electd-check.service, but not this run")
        }
        clearenv()
        for parts in variables.map({ $0.split(separator: "=", maxSplits: 1) }) where !parts.isEmpty
        {
            unsafe setenv(String(parts[0]), parts.dropFirst().joined(), 1)
        }
        umask(0o022)
    }
}

extension SingleCheck {
    fileprivate func lines(_ settings: ReadySettings, ownUser: String) -> [String] {
        let text = String(decoding: output, as: UTF8.self).split(whereSeparator: \.isNewline)
        return [
            condition.name.printable,
            "  user    \(user ?? ownUser)",
            "  time    \(time.wholeMilliseconds) ms; the limit is \(settings.interval.timeSpan)",
            "  status  \(failure.map { "failed: \($0)" } ?? "passed")",
        ]
            + text.enumerated().map {
                ($0.offset == 0 ? "  output  " : "          ") + String($0.element).printable
            }
    }
}
