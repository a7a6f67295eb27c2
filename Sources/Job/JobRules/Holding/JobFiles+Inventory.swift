// SPDX-License-Identifier: Apache-2.0

// Extracts from the report of electd-switch what the daemon shares with other hosts: the names of
// the leader units, and the last runs of timers.

package import JobTypes

extension JobFiles {
    /// The leader units of this host, under the names that they have on all hosts. Empty if no job
    /// is installed, because a stale report may still name units that have been removed.
    var leaderUnits: [Inventory.Item] {
        guard hasJob else { return [] }
        let common: [UnitReport.Line] = report.all(.commonName)
        let names: [String] = members.map { member in
            common.first { $0.unit.text == member.name }?.detail ?? member.name
        }
        return names.sorted().map { Inventory.Item($0) }
    }

    /// How far the clock of another host may be ahead, in microseconds.
    private static var clockTolerance: UInt64 { 60_000_000 }

    /// Merges the report with `known`, and returns the latest run of each timer. The newest runs
    /// come first, so if the list exceeds `Inventory.itemLimit`, timers that were removed long ago
    /// are dropped first.
    ///
    /// - Parameter wallClock: In microseconds. A run in the future is ignored, because a single wrong
    ///   clock would otherwise hide all later runs from every host.
    package func timerRuns(with known: [Inventory.Item], wallClock: UInt64) -> [Inventory.Item] {
        let runs = (known + members).filter {
            $0.time > 0 && $0.time <= wallClock + Self.clockTolerance
        }
        var seen: Set<String> = []
        let latest = runs.sorted { ($0.time, $0.name) > ($1.time, $1.name) }
            .filter { seen.insert($0.name).inserted }
        return Array(latest.prefix(Inventory.itemLimit))
    }

    private var members: [Inventory.Item] {
        report.lines.compactMap { line in
            guard case .member(let lastRun) = line.statement else { return nil }
            return Inventory.Item(line.unit.text, time: lastRun ?? 0)
        }
    }
}
