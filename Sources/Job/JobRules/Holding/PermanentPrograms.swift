// SPDX-License-Identifier: Apache-2.0

package import ElectTypes

/// Notices when a program that is meant to run for good crashes on the leader, although no `Program=`
/// lists it.
///
///     running ── its connection closes without notice ──▶ crashed ── 3 s: reported ── 10 s: lost
///        ▲                                                   │
///        └──────────────── the name returns ─────────────────┘
///
/// Only a crash counts, and never an absence. Otherwise a deployment, a program that has finished, or
/// one that is installed on only some hosts would move the leadership.
package struct PermanentPrograms {
    /// A process that reports under a name. Several commands of `electctl run` may share that name.
    struct Process: Equatable {
        let name: String
        /// Tells those commands apart; nil for the callers of `lead`, which replace each other.
        let command: String?
    }

    private struct Crash {
        let process: Process
        let time: Instant
        /// The different commands that had the same name at that time. They have their own work.
        let others: [Process]

        func isReplaced(by running: [Process]) -> Bool {
            running.contains { $0.name == process.name && !others.contains($0) }
        }
    }

    /// How long a crashed program has to come back on the same leader.
    package static let restartLimit = TimeSpan.seconds(10)
    /// How long a program that was stopped on the leader is expected back, as in a deployment.
    private static let deploymentLimit = TimeSpan.seconds(60)

    private var connections: Set<UInt64> = []
    private var commands: [UInt64: String] = [:]
    /// The programs that have ended without notice since the last update.
    private var exited: [Process] = []
    private var crashes: [Crash] = []
    /// When a crash becomes old enough to be reported, or to cause a move.
    private var crashDeadline = Instant.never
    /// The programs that are ready here, followed by those that this leader expects back.
    private var present: [(name: String, until: Instant)] = []

    var deadline: Instant { present.reduce(crashDeadline) { min($0, $1.until) } }

    /// The programs that belong to this host's work. They include one that is restarting on the
    /// leader, or a failback would use that gap to take the job to a host that lacks it.
    var names: [String] { present.map(\.name) + crashes.map(\.process.name) }

    /// Records that the programs which report on this connection are meant to run for good.
    package mutating func declare(_ connection: UInt64, command: String? = nil) {
        connections.insert(connection)
        commands[connection] = command
    }

    /// Records that they have finished or were told to stop, so that their end is no crash.
    package mutating func withdraw(_ connection: UInt64) { connections.remove(connection) }

    func contains(_ connection: UInt64) -> Bool { connections.contains(connection) }

    func process(named name: String, on connection: UInt64?) -> Process {
        Process(name: name, command: connection.flatMap { commands[$0] })
    }

    mutating func close(_ connection: UInt64, of names: [String]) {
        let command: String? = commands.removeValue(forKey: connection)
        guard connections.remove(connection) != nil else { return }
        exited += names.map { Process(name: $0, command: command) }
    }

    /// The programs that have ended without notice, and are not known to have come back.
    var missing: [String] { exited.map(\.name) + crashes.map(\.process.name) }

    /// - Parameters:
    ///   - hasWork: Whether this host leads, and the job is allowed to run.
    ///   - running: The permanent processes that have one of the names in `missing`.
    ///   - listed: Those of `missing` that `Program=` now watches.
    mutating func update(
        _ leadership: JobControl.Leadership,
        hasWork: Bool,
        running: [Process],
        listed: [String],
        at now: Instant
    ) {
        let known: [Process] = running + exited + crashes.map(\.process)
        for process in exited where hasWork {
            crashes.removeAll { $0.process == process }
            guard crashes.count < Inventory.itemLimit else { continue }
            let others: [Process] = known.filter { $0.name == process.name && $0 != process }
            crashes.append(Crash(process: process, time: now, others: others))
        }
        exited = []
        crashes.removeAll {
            leadership == .elsewhere || listed.contains($0.process.name)
                || $0.isReplaced(by: running)
        }
        let times: [Instant] = crashes.flatMap {
            [$0.time + ReadySettings.grace, $0.time + Self.restartLimit]
        }
        crashDeadline = times.filter { $0 > now }.min() ?? .never
    }

    mutating func see(ready: [String], _ leadership: JobControl.Leadership, at now: Instant) {
        let gone = present.filter {
            leadership != .elsewhere && $0.until > now && !ready.contains($0.name)
        }
        present = ready.map { ($0, .never) }
        for program in gone.prefix(Inventory.itemLimit) {
            present.append((program.name, min(program.until, now + Self.deploymentLimit)))
        }
    }

    /// The programs that have crashed at least this long ago, unless one of `running` stands in.
    func crashed(for time: TimeSpan, running: [Process], at now: Instant) -> [String] {
        let due: [Crash] = crashes.filter { now - $0.time >= time && !$0.isReplaced(by: running) }
        return Set(due.map(\.process.name)).sorted()
    }
}
