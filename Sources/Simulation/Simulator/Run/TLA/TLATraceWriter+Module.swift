// SPDX-License-Identifier: Apache-2.0

import Election
import Paxos

extension TLATraceWriter {
    /// The trace as a module for Tests/Formal/Model/Trace.tla; nil if it is empty. The file must have the
    /// name of the module.
    package func module(named name: String) -> String? {
        guard !moves.isEmpty else { return nil }
        let names = plan.members
        let wipes = ((numbers.values.max() ?? 1) - 1) / names
        let ballots = ballotNumbers(identities: names * (1 + wipes))
        var counts: [String: Int] = [:]
        var steps: [String] = []
        for move in moves {
            guard let (action, fields) = text(move, wipes: wipes, ballots) else { continue }
            counts[action, default: 0] += 1
            steps.append("[do |-> \"\(action)\", \(fields)]")
        }
        let rho: Int64 = 100_000
        let leases = lengths.filter { $0 <= Self.ages }.union([plan.settings.lease.nanoseconds])
            .sorted()
        // Computed by R15 (heartbeats and grants), not by the code that the model checks.
        let shares = leases.map { lease in
            "g = \(lease) -> \(lease * (1_000_000 - rho) / (1_000_000 + rho) - 1000)"
        }
        let summary = counts.sorted { $0.key < $1.key }.map { "\($0.key)=\($0.value)" }
        return """
            ---- MODULE \(name) ----
            \\* Seed \(plan.seed) of the simulator, in nanoseconds; ends with: \(objection ?? "enough").
            \\* Moves: \(summary.joined(separator: " ")) elections=\(elections) voters=\(voterChanges)
            EXTENDS Trace
            TheNames == \(names)
            TheSpares == \(plan.spares)
            TheWipes == \(wipes)
            TheBallots == {\(ballots.values.sorted().map { "\($0)" }.joined(separator: ", "))}
            TheVoterSets == {\(voterSets.sorted().joined(separator: ", "))}
            TheFounded == FALSE
            TheLengths == {\(leases.map { "\($0)" }.joined(separator: ", "))}
            TheShare(g) == CASE \(shares.joined(separator: " [] "))
            TheSteps == <<
            \(steps.joined(separator: ",\n"))
            >>
            ====

            """
    }

    /// The action and its fields; nil for a write that never reached the disk.
    private func text(_ move: Move, wipes: Int, _ ballots: [Ballot: Int]) -> (String, String)? {
        switch move {
        case .tick(let by):
            let all = (0...wipes).flatMap { _ in by.prefix(plan.members) }
            return ("tick", "by |-> <<\(all.map { "\($0)" }.joined(separator: ", "))>>")
        case .sync(_, isDone: false): return nil
        case .sync(let node, isDone: true): return ("sync", "node |-> \(node)")
        case .act(let action, let node, let ballot, let rest):
            var fields = "node |-> \(node)"
            if let ballot { fields += ", ballot |-> \(ballots[ballot] ?? 0)" }
            if !rest.isEmpty { fields += ", \(rest)" }
            return (action, fields)
        }
    }

    /// Each ballot gets the next number that its owner may have in the model.
    private func ballotNumbers(identities: Int) -> [Ballot: Int] {
        var all: Set<Ballot> = []
        for move in moves {
            if case .act(_, _, let ballot?, _) = move { all.insert(ballot) }
        }
        var result: [Ballot: Int] = [:]
        var last = 0
        for ballot in all.sorted() {
            let owner = numbers[ballot.owner] ?? 1
            last += 1
            while (last - 1) % identities + 1 != owner { last += 1 }
            result[ballot] = last
        }
        return result
    }
}
