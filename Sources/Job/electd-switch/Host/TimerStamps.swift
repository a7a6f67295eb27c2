// SPDX-License-Identifier: Apache-2.0

import JobRules
import JobTypes
import Linux

/// Tells systemd when each calendar timer last fired on any host, so that a new leader does not
/// repeat the work. A timer with `Persistent=` reads this time from the date of a stamp file when
/// it starts, so the generator adds that setting to all calendar timers of the leader.
struct TimerStamps {
    let runtime: String

    /// When each persistent timer last fired, in wall-clock microseconds, for the other hosts.
    func lastRuns(_ set: UnitSet) -> [UnitName: UInt64] {
        timers(of: set, .catchUp).reduce(into: [:]) { $0[$1] = stamp(of: $1).time }
    }

    /// Updates the stamp files with the times at which the timers fired on other hosts. The files
    /// are on disk, so the times survive a reboot of all hosts.
    func importRuns(_ set: UnitSet) {
        let timers = timers(of: set, .catchUp)
        guard !timers.isEmpty, let text = untrustedContents(of: "\(runtime)/\(TimerRuns.fileName)")
        else { return }
        let known = TimerRuns(text: text).times
        for timer in timers {
            // systemd ignores a stamp that lies in the future.
            guard let time = known[timer.text], stamp(of: timer).time ?? 0 < time,
                time <= StampFile.now
            else {
                continue
            }
            stamp(of: timer).set(to: time)
        }
    }

    /// Sets the stamps before the timers start. A timer without its own `Persistent=` gets the present
    /// time, so that it does not make up for a missed run.
    func prepare(_ set: UnitSet) {
        importRuns(set)
        for timer in timers(of: set, .skipped) { stamp(of: timer).set(to: StampFile.now) }
    }

    /// Keeps the stamp of a stopped timer current unless it has its own `Persistent=`. Otherwise it
    /// would fire as soon as the administrator starts it again.
    func skipWhileStopped(_ seen: Observation) {
        for timer in timers(of: seen.set, .skipped) where seen[timer].isDown {
            stamp(of: timer).set(to: StampFile.now)
        }
    }

    private func timers(of set: UnitSet, _ rule: UnitFacts.MissedRuns) -> [UnitName] {
        set.leader.expected.filter { set[$0].missedRuns == rule }
    }

    private func stamp(of timer: UnitName) -> StampFile {
        StampFile("/var/lib/systemd/timers/stamp-\(timer)")
    }
}
