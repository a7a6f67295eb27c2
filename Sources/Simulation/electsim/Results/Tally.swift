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
    /// The number of seeds for each situation, excuse and waiver.
    var reached = Situation.allCases.map { _ in 0 }
    var excused = Excuse.allCases.map { _ in 0 }
    var waived = Waiver.allCases.map { _ in 0 }
    var excusedSeeds = 0
    /// The longest outage in a world that is not excused, in milliseconds, and the bits of its seed.
    var longestOutage = (time: 0, seed: 0)
    /// In hundredths of a lease.
    var failovers: [Int] = []
    /// The longest outage of each world that has one and is not excused, in milliseconds.
    var outages: [Int] = []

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
        excused = zip(excused, Excuse.allCases).map { $0 + (run.excuses.contains($1) ? 1 : 0) }
        waived = zip(waived, Waiver.allCases).map { $0 + (run.waivers.contains($1) ? 1 : 0) }
        excusedSeeds += run.isExcused ? 1 : 0
        let outage = (Int(run.longestOutage / 1_000_000), Int(truncatingIfNeeded: run.plan.seed))
        if !run.isExcused, outage > longestOutage { longestOutage = outage }
        if !run.isExcused, outage.0 > 0 { outages.append(outage.0) }
        if let failover = run.failover { failovers.append(failover) }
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
        waived = zip(waived, other.waived).map { $0 + $1 }
        excusedSeeds += other.excusedSeeds
        if other.longestOutage > longestOutage { longestOutage = other.longestOutage }
        failovers += other.failovers
        outages += other.outages
    }

    var text: String {
        "\(seeds) seeds, \(events) events, \(steps) steps, \(decrees) decrees; \(elections) elections "
            + "in the liveness phase, the slowest took \(slowest / 10) % of its bound; "
            + "\(jobsEnded) jobs were ended under the same leader"
    }

    /// `Tests/Search/Seeds/seeds.sh` reads the figures in these lines.
    var progressLines: [String] {
        var lines = ["excused: \(excusedSeeds) of \(seeds) seeds did not have to make progress"]
        if longestOutage.time > 0 {
            let seed = UInt64(truncatingIfNeeded: longestOutage.seed)
            lines.append("longest outage: \(longestOutage.time) ms, in seed \(seed)")
            lines.append(
                "outages: \(outages.count), median \(outages.percentile(50)) ms, "
                    + "99th percentile \(outages.percentile(99)) ms"
            )
        }
        guard !failovers.isEmpty else { return lines }
        func leases(_ percent: Int) -> String {
            let time = failovers.percentile(percent)
            return "\(time / 100).\(time / 10 % 10)\(time % 10) leases"
        }
        return lines + [
            "failovers: \(failovers.count), median \(leases(50)), 99th percentile \(leases(99))"
        ]
    }

    private static var numbers: [WritableKeyPath<Tally, Int>] {
        [
            \.seeds, \.failed, \.events, \.steps, \.decrees, \.elections, \.slowest, \.jobsEnded,
            \.excusedSeeds, \.longestOutage.time, \.longestOutage.seed,
        ]
    }

    /// The result for the parent process.
    var line: String {
        let numbers = Self.numbers.map { self[keyPath: $0] }
        let lists = [numbers, reached, excused, waived, failovers, outages]
        let fields = lists.map { $0.map(String.init).joined(separator: " ") }
        return "TALLY;\(hash);" + fields.joined(separator: ";")
    }

    init() {}

    init?(line: String) {
        let fields = line.split(separator: ";", omittingEmptySubsequences: false)
        guard fields.count == 8, fields[0] == "TALLY", let hash = UInt64(fields[1]) else {
            return nil
        }
        self.hash = hash
        let lists = fields.dropFirst(2).map { $0.split(separator: " ").compactMap { Int($0) } }
        for (path, number) in zip(Self.numbers, lists[0]) { self[keyPath: path] = number }
        reached = lists[1]
        excused = lists[2]
        waived = lists[3]
        failovers = lists[4]
        outages = lists[5]
    }
}

extension [Int] {
    fileprivate func percentile(_ percent: Int) -> Int {
        sorted()[(count * percent + 99) / 100 - 1]
    }
}
