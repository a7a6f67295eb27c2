// SPDX-License-Identifier: Apache-2.0

package import ArgumentParser
import CommandSupport
import Config
import Control
import ElectTypes
import Glibc
import JobTypes
import Linux
import HealthChecks

/// `electctl check` runs the health checks, as a service or once for debugging.
package struct CheckCommand: ParsableCommand {
    package static let configuration = CommandConfiguration(
        commandName: "check",
        abstract: "Run the checks of [Ready] in electd.conf, and report the results to electd.",
        discussion: """
            Runs until SIGTERM or SIGINT, or exits at once if there is nothing to check. With systemd, \
            electd.service starts this command. To see why a check fails, add --once.
            """
    )

    @Flag(help: "Run each check once, and show its user, time, status and output. Report nothing.")
    package var once = false
    @OptionGroup var file: ConfigurationOption

    package init() {}

    /// The environment variable that tells electctl that `runWithDropIns` has started it.
    private static let mark = "ELECTCTL_IN_SERVICE"

    package func run() throws {
        guard once else { return try Checker(log: standardError).run(read: file.read) }
        let configuration = try file.read()
        if configuration.ready.checks.isEmpty { return standardError(Checker.nothingToCheck) }
        let ownUser =
            HostProbe.program("id", "-un")?.split(separator: "\n").first ?? "\(effectiveUser())"
        if ProcessEnvironment[Self.mark] != nil {
            ProcessEnvironment[Self.mark] = nil
        } else if effectiveUser() == 0, HostProbe.hasSystemd {
            if let hasPassed = runWithDropIns() {
                if hasPassed { return }
                throw Failure(.no)
            }
            try adoptEnvironmentOfServices()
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

    /// Has systemd run this command in a transient service, with the drop-ins of the checker. Returns
    /// whether the checks have passed; nil if there are no drop-ins, or they cannot be applied.
    private func runWithDropIns() -> Bool? {
        let shown = HostProbe.property("DropInPaths", of: Instance.current.unit(.checker)) ?? []
        // Skip the drop-ins for all services, which systemd applies to a transient service anyway.
        let paths = shown.filter { $0.contains("/electd-") }
        if paths.isEmpty { return nil }
        let settings = paths.flatMap { Self.settings(in: HostProbe.file($0) ?? "") }
        let path = file.config ?? Configuration.defaultPath
        // Make the path absolute, because the service starts in /. Do not resolve a symbolic link
        // to the file, since its drop-in directory is found by the link's name.
        let absolute = path.hasPrefix("/") ? path : "\(SymbolicLink.resolve("."))/\(path)"
        let words =
            ["systemd-run", "--quiet", "--pipe", "--collect"]
            + (settings + ["Environment=\(Self.mark)=1"]).map { "--property=\($0)" }
            + [SymbolicLink.resolve("/proc/self/exe"), "check", "--once", "--config", absolute]
        let status = (try? Launch(words).start()).flatMap(Children.wait)
        if status == 0 || status == Control.ExitCode.no.rawValue { return status == 0 }
        standardError("warning: this run lacks the lines of \(paths.joined(separator: ", "))")
        return nil
    }

    /// The `[Service]` settings of a drop-in that affect the environment of its processes, without
    /// those that control how the service starts and stops.
    static func settings(in dropIn: String) -> [String] {
        let lifeCycle = [
            "Exec", "Type", "Notify", "Restart", "Remain", "Watchdog", "Timeout", "Standard", "X-",
        ]
        return LogicalLine.all(in: dropIn).compactMap { line in
            guard line.section == "Service", case .assignment(let key, let value) = line.content,
                !lifeCycle.contains(where: key.hasPrefix)
            else { return nil }
            return "\(key)=\(value)"
        }
    }

    /// Replaces this process's environment with systemd's default for services, because a check
    /// often fails only there, without the PATH or proxy of a terminal.
    ///
    /// The environment of the running service must not be copied: a check can name itself as the
    /// main process, and root would then run programs from its PATH.
    private func adoptEnvironmentOfServices() throws(Failure) {
        guard
            let variables = HostProbe.program("systemctl", "show-environment")?.split(
                separator: "\n"
            )
        else { throw Failure(.failure, "cannot ask systemd for the environment of its services") }
        let instance = Instance.current
        ProcessEnvironment.removeAll()
        Instance.current = instance
        for parts in variables.map({ $0.split(separator: "=", maxSplits: 1) }) where !parts.isEmpty
        {
            ProcessEnvironment[String(parts[0])] = parts.dropFirst().joined()
        }
        CurrentProcess.setUmask(0o022)
    }
}

extension SingleCheck {
    fileprivate func lines(_ settings: ReadySettings, ownUser: String) -> [String] {
        let text = String(decoding: output, as: UTF8.self).split(whereSeparator: \.isNewline)
        return [
            condition.name.printable,
            "  user    \(user ?? ownUser)",
            "  time    \(time.roundedText); the limit is \(settings.interval.exactText)",
            "  status  \(failure.map { "failed: \($0)" } ?? "passed")",
        ]
            + text.enumerated().map {
                ($0.offset == 0 ? "  output  " : "          ") + String($0.element).printable
            }
    }
}
