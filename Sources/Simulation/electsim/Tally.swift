// SPDX-License-Identifier: Apache-2.0

import Simulator

/// The sums over many seeds. The order of the seeds does not matter.
struct Tally {
    var seeds = 0
    var failed = 0
    var events = 0
    var steps = 0
    var decrees = 0
    var elections = 0
    var jobsEnded = 0
    /// The slowest election, in thousandths of its bound.
    var slowest = 0
    var hash: UInt64 = 0
    /// The number of seeds for each situation, and for each excuse.
    var reached = Situation.allCases.map { _ in 0 }
    var excused = Excuse.allCases.map { _ in 0 }

    mutating func add(_ run: Run) {
        seeds += 1
        failed += run.violation == nil ? 0 : 1
        events += run.events
        steps += run.steps
        decrees += run.decrees
        jobsEnded += run.jobsEnded
        hash = hash &+ run.hash
        reached = zip(reached, Situation.allCases).map {
            $0 + (run.situations.contains($1) ? 1 : 0)
        }
        excused = zip(excused, Excuse.allCases).map { $0 + (run.excuse == $1 ? 1 : 0) }
        if let election = run.election {
            elections += 1
            slowest = max(slowest, Int(election * 1000 / max(run.bound, 1)))
        }
    }

    mutating func add(_ other: Tally) {
        seeds += other.seeds
        failed += other.failed
        events += other.events
        steps += other.steps
        decrees += other.decrees
        jobsEnded += other.jobsEnded
        elections += other.elections
        slowest = max(slowest, other.slowest)
        hash = hash &+ other.hash
        reached = zip(reached, other.reached).map { $0 + $1 }
        excused = zip(excused, other.excused).map { $0 + $1 }
    }

    var text: String {
        "\(seeds) seeds, \(events) events, \(steps) steps, \(decrees) decrees; \(elections) elections "
            + "in the liveness phase, the slowest took \(slowest / 10) % of its bound; "
            + "\(jobsEnded) jobs were ended under the same leader"
    }

    /// The result for the parent process.
    var line: String {
        "TALLY \(seeds) \(failed) \(events) \(steps) \(decrees) \(elections) \(slowest) "
            + "\(jobsEnded) \(hash)" + (reached + excused).map { " \($0)" }.joined()
    }

    init() {}

    init?(line: some StringProtocol) {
        let words = line.split(separator: " ")
        guard words.first == "TALLY", words.count == 10 + reached.count + excused.count else {
            return nil
        }
        let numbers = words.dropFirst().compactMap { Int($0) }
        guard let hash = UInt64(words[9]), numbers.count >= 8 else { return nil }
        (seeds, failed, events, steps) = (numbers[0], numbers[1], numbers[2], numbers[3])
        (decrees, elections, slowest, jobsEnded) = (numbers[4], numbers[5], numbers[6], numbers[7])
        self.hash = hash
        reached = numbers.dropLast(excused.count).suffix(reached.count)
        excused = numbers.suffix(excused.count)
    }
}
