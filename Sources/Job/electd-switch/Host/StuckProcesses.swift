// SPDX-License-Identifier: Apache-2.0

import JobRules
import Linux

/// Finds the processes that keep a unit from ending, because they are in uninterruptible sleep, for
/// example on a dead disk. The report names them, since not even SIGKILL helps.
struct StuckProcesses {
    private(set) var lines: [UnitReport.Line] = []
    private var waiting: [ProcessStatus] = []
    private var pollAt = Instant.zero

    /// A thread is stuck if it has not run between two polls.
    private static let pollInterval = TimeSpan.seconds(2)

    mutating func update(_ seen: Observation, at now: Instant) {
        let ending = seen.all(.leader).filter {
            seen[$0].active == .deactivating || seen[$0].isDown && seen[$0].hasProcesses
        }
        if ending.isEmpty {
            lines = []
            waiting = []
            pollAt = now + Self.pollInterval / 2
            return
        }
        guard pollAt <= now else { return }
        let before = waiting
        lines = []
        waiting = []
        pollAt = now + Self.pollInterval
        for unit in ending {
            let threads = ControlGroups(of: [unit]).uninterruptibleThreads
            waiting += threads
            if let stuck = threads.first(where: before.contains) {
                lines.append(.init(.stuck, unit, stuck.stuckDescription))
            }
        }
    }
}
