// SPDX-License-Identifier: Apache-2.0

import Simulator

/// The sums over many runs. The order of the runs does not matter, so `-j` gives the same result.
///
/// `Tests/Search/Seeds/seeds.sh` reads the figures about excuses, outages and failovers from `lines`.
struct Tally {
    private static let countWidth = 7

    private(set) var seedCount = 0
    private(set) var failureCount = 0
    private(set) var eventCount = 0
    /// The sum of the hashes of all runs.
    private(set) var hash: UInt64 = 0
    private var excusedCount = 0
    private var stepCount = 0
    private var decreeCount = 0
    private var jobRestartCount = 0

    private var electionPercentsOfBound: [Int] = []
    private var failoverPercentsOfLease: [Int] = []
    /// The longest outage of each run that has one and is not excused.
    private var outages: [(milliseconds: Int, seed: UInt64)] = []

    /// How many runs have had each situation, excuse and waiver.
    private var situationCounts: [Situation: Int] = [:]
    private var excuseCounts: [Excuse: Int] = [:]
    private var waiverCounts: [Waiver: Int] = [:]

    mutating func add(_ run: RunSummary) {
        seedCount += 1
        if run.hasFailed { failureCount += 1 }
        if run.isExcused { excusedCount += 1 }
        eventCount += run.eventCount
        stepCount += run.stepCount
        decreeCount += run.decreeCount
        jobRestartCount += run.jobRestartCount
        hash &+= run.hash
        if let percent = run.electionPercentOfBound { electionPercentsOfBound.append(percent) }
        if let percent = run.failoverPercentOfLease { failoverPercentsOfLease.append(percent) }
        if !run.isExcused, run.longestOutageMilliseconds > 0 {
            outages.append((run.longestOutageMilliseconds, run.seed))
        }
        for situation in run.situations.cases { situationCounts[situation, default: 0] += 1 }
        for excuse in run.excuses.cases { excuseCounts[excuse, default: 0] += 1 }
        for waiver in run.waivers.cases { waiverCounts[waiver, default: 0] += 1 }
    }

    var unreachedSituationCount: Int { Situation.allCases.count - situationCounts.count }

    var situationLines: [String] {
        Situation.allCases.map {
            Self.row(situationCounts[$0]?.description ?? "NEVER", $0.rawValue)
        }
    }

    /// Everything but the situations, with the totals last.
    var lines: [String] { excuseAndWaiverLines + outageLines + failoverLines + [totalLine] }

    private var excuseAndWaiverLines: [String] {
        var lines: [String] = []
        for excuse in Excuse.allCases {
            if let count = excuseCounts[excuse] {
                lines.append(Self.row("\(count)", "no job: \(excuse.rawValue)"))
            }
        }
        for waiver in Waiver.allCases {
            if let count = waiverCounts[waiver] {
                lines.append(Self.row("\(count)", waiver.rawValue))
            }
        }
        return lines + [
            "excused: \(excusedCount) of \(seedCount) seeds did not have to make progress"
        ]
    }

    private var outageLines: [String] {
        // Of equally long outages the one with the highest seed is named, whatever the order of the runs.
        guard let longest = outages.max(by: { $0 < $1 }) else { return [] }
        let times = outages.map(\.milliseconds)
        return [
            "longest outage: \(longest.milliseconds) ms, in seed \(longest.seed)",
            "outages: \(times.count), median \(times.percentile(50)) ms, "
                + "99th percentile \(times.percentile(99)) ms",
        ]
    }

    private var failoverLines: [String] {
        guard !failoverPercentsOfLease.isEmpty else { return [] }
        func leases(atPercentile percentile: Int) -> String {
            let percent = failoverPercentsOfLease.percentile(percentile)
            let decimals = "\(percent % 100)".rightAligned(width: 2, filler: "0")
            return "\(percent / 100).\(decimals) leases"
        }
        return [
            "failovers: \(failoverPercentsOfLease.count), median \(leases(atPercentile: 50)), "
                + "99th percentile \(leases(atPercentile: 99))"
        ]
    }

    private var totalLine: String {
        "\(seedCount) seeds, \(eventCount) events, \(stepCount) steps, \(decreeCount) decrees; "
            + "\(electionPercentsOfBound.count) elections in the liveness phase, the slowest took "
            + "\(electionPercentsOfBound.max() ?? 0) % of its bound; "
            + "\(jobRestartCount) jobs were ended under the same leader"
    }

    private static func row(_ count: String, _ text: String) -> String {
        "\(count.rightAligned(width: countWidth))  \(text)"
    }
}

extension [Int] {
    /// The percentile by the nearest rank. The array must not be empty.
    fileprivate func percentile(_ percent: Int) -> Int {
        let rank = (count * percent + 99) / 100  // Rounds up.
        return sorted()[rank - 1]
    }
}
