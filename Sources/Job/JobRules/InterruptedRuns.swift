// SPDX-License-Identifier: Apache-2.0

package import ElectTypes
package import JobTypes

/// Remembers the scheduled runs that ended because the job was stopped or its leader was lost.
/// Every host works this out from the heartbeats, because the former leader may be gone by the time
/// an operator looks.
package struct InterruptedRuns {
    /// How long a run is reported, unless it is repeated.
    private static let memory = TimeSpan.seconds(86_400)
    /// A host that has known no leader for longer may simply have missed the end of a run.
    private static let longestGap = TimeSpan.seconds(120)

    private var last: (host: String, job: JobState, at: Instant)?
    private var entries: [(name: String, host: String, at: Instant)] = []

    package init() {}

    /// Each run with its host, such as "backup.service on db1".
    package var descriptions: [String] { entries.map { "\($0.name) on \($0.host)" } }

    /// Records the state of the job on the current leader.
    package mutating func update(_ job: JobState, on host: String, at now: Instant) {
        defer { self.last = (host, job, now) }
        guard let last else { return }
        let isStopped =
            host != last.host || last.job.kind == .stopping || [.stopping, .off].contains(job.kind)
        if isStopped, now - last.at <= Self.longestGap {
            for run in last.job.runs where !job.runs.contains(run) {
                entries.removeAll { $0.name == run.name }
                entries.append((run.name, last.host, now))
            }
        }
        let started = job.runs.filter { !last.job.runs.contains($0) }.map(\.name)
        entries.removeAll { started.contains($0.name) || now - $0.at >= Self.memory }
        entries = entries.suffix(Inventory.itemLimit)
    }
}
