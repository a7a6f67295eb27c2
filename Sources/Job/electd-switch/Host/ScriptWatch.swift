// SPDX-License-Identifier: Apache-2.0

import Glibc
import JobRules
import JobTypes
import Linux
import SystemPackage

/// Notices when the daemon of an init script dies and leaves children, such as one for each client.
/// systemd calls such a service running, because it does not know the main process.
///
/// `GuessMainPID=` would stop a healthy service after a wrong guess, or after a reload that replaces the
/// daemon. electd therefore trusts its own guess only if a PID file confirms it, and reads that file
/// again to find a replacement.
struct ScriptWatch {
    /// The main process of an init script, and the PID file that confirms it.
    private struct Daemon {
        var process: pid_t
        var file: String
        /// The value of `UnitState.reloads` when the daemon was last seen alive.
        var reloads: Int
        /// The processes of the unit at that time.
        var siblings: Set<pid_t>
        var missingSince: Instant?
    }

    /// The scripts whose main process is unknown.
    private(set) var lines: [UnitReport.Line] = []
    private var daemons: [UnitName: Daemon] = [:]
    private var pollAt = Instant.zero

    /// A daemon counts as dead only when two polls have missed it, so that a process that replaces
    /// it has time to write the PID file.
    private static let pollInterval = TimeSpan.seconds(2)
    /// How long a new process may take to write the PID file after a reload.
    private static let successorTimeout = TimeSpan.seconds(60)

    /// Returns the units whose daemon has died.
    mutating func update(_ seen: Observation, at now: Instant) -> [UnitName] {
        // If the administrator has set `GuessMainPID=`, systemd notices the crash itself. Report it
        // anyway, because orphaned children may keep the new daemon from binding its port.
        var dead = daemons.keys.filter { seen[$0].awaitsRestart && seen[$0].result != .success }
            .sorted()
        // Keep the entry during a reload, because the daemon could not be identified again among
        // its orphans. Keep it in `exited` too, which follows a clean exit with `GuessMainPID=`.
        daemons = daemons.filter { unit, _ in
            [.running, .exited].contains(seen[unit].sub) || seen[unit].active == .reloading
        }
        let scripts = seen.set.leader.expected.filter { unit in
            let facts = seen.set[unit]
            let state = seen[unit]
            let mayHaveDaemon =
                state.sub == .running || (state.sub == .exited && daemons[unit] != nil)
            return facts.isScript && !facts.hasPIDFile && facts.restart != .no && mayHaveDaemon
                && state.queuedJob == nil
        }
        lines.removeAll { !scripts.contains($0.unit) }
        let isDue = pollAt <= now
        let isNew = scripts.contains { unit in
            daemons[unit] == nil && !lines.contains { $0.unit == unit }
        }
        guard isDue || isNew else { return dead }
        pollAt = now + Self.pollInterval

        var replaced: Set<UnitName> = []
        for unit in scripts {
            let groups = ControlGroups(of: [unit])
            guard let daemon = daemons[unit] else {
                daemons[unit] = Self.daemon(in: groups, reloads: seen[unit].reloads)
                continue
            }
            let processes = Set(groups.processes)
            let candidates = [Self.process(in: daemon.file), daemon.process].compactMap { $0 }
            if let living = candidates.first(where: processes.contains) {
                daemons[unit] = Daemon(
                    process: living,
                    file: daemon.file,
                    reloads: seen[unit].reloads,
                    siblings: processes
                )
                continue
            }
            // systemd notices by itself when a unit has no process left.
            if processes.isEmpty { continue }
            let since = daemon.missingSince ?? now
            daemons[unit]?.missingSince = since
            let mayBeReplaced =
                daemon.reloads != seen[unit].reloads
                && !daemon.siblings.isSuperset(of: groups.topProcesses.map(\.process))
            if mayBeReplaced { replaced.insert(unit) }
            if now - since >= (mayBeReplaced ? Self.successorTimeout : Self.pollInterval) {
                dead.append(unit)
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
        // Trust only PID files of root or of the daemon's user. Anyone else could later write a
        // wrong PID into the file, and so have the service killed.
        let trusted = [0, owner(of: "/proc/\(guess)") ?? 0]
        let below = entries(of: "/run", onlyDirectories: true).map { "/run/\($0)" }
        let directories = (["/run"] + below).filter { owner(of: $0).map(trusted.contains) == true }
        let paths = directories.flatMap { directory in
            entries(of: directory, limit: 512).map { "\(directory)/\($0)" }
        }
        let files = paths.filter {
            $0.hasSuffix("pid") && owner(of: $0).map(trusted.contains) == true
        }
        return files.first { process(in: $0) == guess }.map {
            Daemon(process: guess, file: $0, reloads: reloads, siblings: Set(groups.processes))
        }
    }

    /// The owner of a file; nil if the file is missing or world-writable.
    private static func owner(of path: String) -> uid_t? {
        guard let status = try? FileSystem.status(of: path, followingLink: false),
            !status.permissions.contains(.otherWrite)
        else { return nil }
        return status.userID.rawValue
    }

    private static func process(in file: String) -> pid_t? {
        untrustedContents(of: file, limit: 32)?.words.first.flatMap { pid_t($0) }
    }
}
