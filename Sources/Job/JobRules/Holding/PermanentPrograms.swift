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
    private struct Crash {
        let name: String
        let time: Instant
    }

    /// How long a crashed program has to come back on the same leader.
    package static let restartLimit = TimeSpan.seconds(10)

    private var connections: Set<UInt64> = []
    /// The programs that have ended without notice since the last update.
    private var exited: [String] = []
    private var crashes: [Crash] = []
    /// When a crash becomes old enough to be reported, or to cause a move.
    private(set) var deadline = Instant.never

    /// Records that the programs which report on this connection are meant to run for good.
    package mutating func declare(_ connection: UInt64) { connections.insert(connection) }

    /// Records that they have finished or were told to stop, so that their end is no crash.
    package mutating func withdraw(_ connection: UInt64) { connections.remove(connection) }

    func contains(_ connection: UInt64) -> Bool { connections.contains(connection) }

    mutating func close(_ connection: UInt64, of names: [String]) {
        if connections.remove(connection) != nil { exited += names }
    }

    /// The programs that have ended without notice, and are not known to have come back.
    var missing: [String] { exited + crashes.map(\.name) }

    /// - Parameters:
    ///   - hasWork: Whether this host leads, and the job is allowed to run.
    ///   - covered: Those of `missing` that have come back, or that `Program=` now watches.
    mutating func update(
        _ leadership: JobControl.Leadership,
        hasWork: Bool,
        covered: [String],
        at now: Instant
    ) {
        for name in exited where hasWork {
            crashes.removeAll { $0.name == name }
            if crashes.count < Inventory.itemLimit { crashes.append(Crash(name: name, time: now)) }
        }
        exited = []
        crashes.removeAll { leadership == .elsewhere || covered.contains($0.name) }
        let times: [Instant] = crashes.flatMap {
            [$0.time + ReadySettings.grace, $0.time + Self.restartLimit]
        }
        deadline = times.filter { $0 > now }.min() ?? .never
    }

    /// The programs that have crashed at least this long ago, and have not come back.
    func crashed(for time: TimeSpan, at now: Instant) -> [String] {
        crashes.filter { now - $0.time >= time }.map(\.name).sorted()
    }
}
