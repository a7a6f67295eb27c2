// SPDX-License-Identifier: Apache-2.0

internal import Election
internal import JobRules
internal import Linux

/// Caches the file `timers`, which tells electd-switch when each timer last fired on any host.
struct TimerFile {
    /// When each timer last fired; nil until the file left by the previous daemon has been read.
    fileprivate var runs: [Inventory.Item]?
    fileprivate var isWritten = false
}

extension Node {
    /// Returns when each timer last fired on any host, and writes these times for electd-switch.
    /// The job's rules are applied afterwards, so the file is current when they let the units
    /// start.
    func updateTimerRuns() -> [Inventory.Item] {
        let known = timerFile.runs ?? reporter.publisher.timerRuns.times.map { .init($0, time: $1) }
        let runs = switchReader.files.timerRuns(
            with: known + replica.heardTimerRuns,
            wallClock: UInt64(clamping: WallClock.seconds) * 1_000_000
        )
        if runs != timerFile.runs || !timerFile.isWritten {
            let times = Dictionary(uniqueKeysWithValues: runs.map { ($0.name, $0.time) })
            timerFile.runs = runs
            timerFile.isWritten = reporter.publisher.write(TimerRuns(times: times))
        }
        return runs
    }
}
