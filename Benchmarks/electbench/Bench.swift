// SPDX-License-Identifier: Apache-2.0

/// Runs each trial on this build and on the baseline in turn, and prints the table.
struct Bench {
    let options: Options

    /// Returns false if a figure is worse than the baseline's.
    func run() throws -> Bool {
        let trials = Trial.all.filter { $0.figures.contains(where: options.selects) }
        guard !trials.isEmpty else {
            throw BenchFailure("no figure has '\(options.only)' in its name")
        }
        say("machine: \(try machine())")
        say("disk: \(try disk())\n")
        say(Comparison.heading)
        var results: [Comparison] = []
        for trial in trials {
            let comparisons = try compare(trial)
            for comparison in comparisons { say(comparison.line) }
            results += comparisons
        }
        let totals = [Comparison.Verdict.ok, .unclear, .worse].map { verdict in
            let names = results.filter { $0.verdict == verdict }.map(\.figure.name)
            let total = "\(names.count) \(verdict)"
            if verdict == .ok || names.isEmpty { return total }
            return "\(total) (\(names.joined(separator: "; ")))"
        }
        say("\nbench: \(totals.joined(separator: ", "))")
        return !results.contains { $0.verdict == .worse }
    }

    private func compare(_ trial: Trial) throws -> [Comparison] {
        var comparisons = trial.figures.map(Comparison.init)
        var round = 0
        while comparisons.contains(where: { $0.verdict == nil }) {
            let phase = Double(round % 9) / 9
            // The order alternates, so that a machine that slows down favours neither build.
            let baselineIsFirst = round.isMultiple(of: 2)
            let first = try measure(trial, isBaseline: baselineIsFirst, phase: phase)
            let second = try measure(trial, isBaseline: !baselineIsFirst, phase: phase)
            let (own, baseline) = baselineIsFirst ? (second, first) : (first, second)
            for index in comparisons.indices {
                comparisons[index].add(own: own?[index], baseline: baseline?[index])
            }
            round += 1
        }
        return comparisons
    }

    /// Every measurement has new daemons. Otherwise an unlucky memory layout of one process would
    /// count against its build in all rounds.
    private func measure(_ trial: Trial, isBaseline: Bool, phase: Double) throws -> [Double]? {
        var site = try options.site.ofOneRun()
        defer { site.remove() }
        if isBaseline { site.programs = options.baseline }
        let cluster = try Cluster(at: site, settings: trial.settings)
        defer { cluster.end() }
        return try trial.measure(Trial.Run(cluster: cluster, isBaseline: isBaseline, phase: phase))
    }

    /// Describes the disk, because every change of the leader waits for it.
    private func disk() throws -> String {
        let site = try options.site.ofOneRun()
        defer { site.remove() }
        let sync = try SyncCost(in: site.disk)
        // The first syncs also flush earlier writes of other programs.
        _ = try sync.measure(writers: 3, syncs: 50)
        let times = try [1, 3].map { writers in
            decimal(try sync.measure(writers: writers, syncs: 200).median ?? 0, 2)
        }
        return "a synced write takes \(times[0]) ms with one writer and \(times[1]) ms with three"
    }
}
