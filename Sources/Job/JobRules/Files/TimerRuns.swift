// SPDX-License-Identifier: Apache-2.0

/// When each persistent timer of the job last ran on any host. The daemon writes this file, so that
/// electd-switch on a new leader does not repeat a run.
package struct TimerRuns: FileContents, Equatable {
    package static let fileName = "timers"

    /// Wall-clock times in microseconds, by the name of the timer.
    package var times: [String: UInt64]

    package init(times: [String: UInt64] = [:]) { self.times = times }

    package init(text: String) {
        times = [:]
        for line in text.split(separator: "\n") {
            let words = String(line).words
            if words.count > 1, let time = UInt64(words[1]) { times[words[0]] = time }
        }
    }

    package var text: String { times.map { "\($0) \($1)" }.sorted().text }
}
