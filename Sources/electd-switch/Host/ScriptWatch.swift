// SPDX-License-Identifier: Apache-2.0

import Glibc
import Jobs
import Linux

/// Notices when the daemon of an init script dies and leaves children, such as one for each client.
/// systemd calls such a service running, because it does not know the main process.
///
/// `GuessMainPID=` would stop a healthy service after a wrong guess, or after a reload that replaces the
/// daemon. So the same guess counts here only if a PID file confirms it, and that file names any successor.
struct ScriptWatch {
    private struct Daemon {
        var process: pid_t
        var file: String
        /// `UnitState.reloads` when it was last seen.
        var reloads: Int
        var isMissing = false
    }

    /// The scripts whose main process is unknown.
    private(set) var lines: [UnitReport.Line] = []
    private var daemons: [String: Daemon] = [:]
    private var pollAt = Instant.zero

    /// A daemon must be missing in two polls, so that a successor has time to write the file.
    private static let pollInterval = Span.seconds(2)

    /// Returns the units whose daemon has died.
    mutating func update(_ seen: Observation, at now: Instant) -> [String] {
        let scripts = seen.set.leader.expected.filter { unit in
            let (facts, state) = (seen.set[unit], seen[unit])
            return facts.isScript && !facts.hasPIDFile && facts.restart != "no"
                && state.sub == "running" && state.job.isEmpty
        }
        // After a reload, the orphans of the old daemon would prevent another guess.
        daemons = daemons.filter {
            seen[$0.key].sub == "running" || seen[$0.key].active == "reloading"
        }
        lines.removeAll { !scripts.contains($0.unit) }
        let isDue = pollAt <= now
        let isNew = scripts.contains { unit in
            daemons[unit] == nil && !lines.contains { $0.unit == unit }
        }
        guard isDue || isNew else { return [] }
        pollAt = now + Self.pollInterval

        var (dead, replaced) = ([String](), Set<String>())
        for unit in scripts {
            let groups = ControlGroups(of: [unit])
            guard let daemon = daemons[unit] else {
                daemons[unit] = Self.daemon(in: groups, reloads: seen[unit].reloads)
                continue
            }
            let candidates = [Self.process(in: daemon.file), daemon.process].compactMap { $0 }
            if let living = candidates.first(where: groups.processes.contains) {
                daemons[unit] = Daemon(
                    process: living,
                    file: daemon.file,
                    reloads: seen[unit].reloads
                )
            } else if daemon.reloads != seen[unit].reloads {
                // A reload has replaced it, and the successor may take any time to write the file.
                replaced.insert(unit)
            } else if daemon.isMissing, isDue {
                dead.append(unit)
            } else {
                daemons[unit]?.isMissing = true
            }
        }
        lines = scripts.filter { daemons[$0] == nil || replaced.contains($0) }.sorted().map {
            .init(.unwatched, $0)
        }
        return dead
    }

    private static func daemon(in groups: ControlGroups, reloads: Int) -> Daemon? {
        let top = groups.topProcesses
        guard top.count == 1, let guess = top.first?.process else { return nil }
        // Any user can write to /run/lock.
        let below = entries(of: "/run", onlyDirectories: true).filter { $0 != "lock" }
        let files = (["/run"] + below.map { "/run/\($0)" }).flatMap { directory in
            entries(of: directory).filter { $0.hasSuffix("pid") }.map { "\(directory)/\($0)" }
        }
        return files.first { process(in: $0) == guess }.map {
            Daemon(process: guess, file: $0, reloads: reloads)
        }
    }

    private static func process(in file: String) -> pid_t? {
        untrustedContents(of: file)?.words.first.flatMap { pid_t($0) }
    }
}
