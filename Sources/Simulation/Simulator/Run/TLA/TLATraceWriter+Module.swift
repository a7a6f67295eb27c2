// SPDX-License-Identifier: Apache-2.0

import Election
import Paxos

// The text of a finished trace, which is a TLA+ module that extends Tests/Formal/Model/Trace.tla.

extension TLATraceWriter {
    /// Returns the text of the module, or nil if the trace is empty. TLC demands that the file has the
    /// same name as the module.
    package func module(named name: String) -> String? {
        guard !steps.isEmpty else { return nil }
        let ballotNumbers = numberBallots()
        let records = steps.compactMap { record(for: $0, ballotNumbers) }
        let allLeases = leases.union([plan.lease]).sorted()
        let shares = allLeases.map {
            "g = \($0.nanoseconds) -> \(Self.leaderShare(of: $0).nanoseconds)"
        }
        return """
            ---- MODULE \(name) ----
            \\* Seed \(plan.seed) of the simulator, in nanoseconds; ends with: \(endReason ?? "enough").
            \\* Moves: \(statistics(of: records.map(\.action)))
            EXTENDS Trace
            TheNames == \(plan.memberCount)
            TheSpares == \(plan.spareCount)
            TheWipes == \(identitiesPerHost - 1)
            TheRejoin == "\(plan.has(.initAgain) ? "bootstrap" : "join")"
            TheBallots == {\(ballotNumbers.values.sorted().commaSeparated)}
            TheVoterSets == {\(voterSets.sorted().commaSeparated)}
            TheFounded == FALSE
            TheLengths == {\(allLeases.map(\.nanoseconds).commaSeparated)}
            TheShare(g) == CASE \(shares.joined(separator: " [] "))
            TheSteps == <<
            \(records.map(\.text).joined(separator: ",\n"))
            >>
            ====

            """
    }

    /// The most identities that any host has had.
    private var identitiesPerHost: Int {
        let highestNumber = nodeNumbers.values.max() ?? 1
        return (highestNumber - 1) / plan.memberCount + 1
    }

    /// The part of a lease that the leader may count. It is computed here from R15 (heartbeats and
    /// grants), and not by the code that the model is to check.
    private static func leaderShare(of lease: TimeSpan) -> TimeSpan {
        let nominalPPM = 1_000_000
        let errorPPM = 100_000
        let roundingMargin = TimeSpan.microseconds(1)
        return lease * (nominalPPM - errorPPM) / (nominalPPM + errorPPM) - roundingMargin
    }

    /// Formats a step as a TLA+ record. Returns nil for a write that never reached the disk.
    private func record(
        for step: TLAStep,
        _ ballotNumbers: [Ballot: Int]
    ) -> (action: TLAStep.Action, text: String)? {
        let action: TLAStep.Action
        var fields: [TLAStep.Field] = []
        switch step {
        case .unfinishedWrite: return nil
        case .tick(let advances):
            // The model has a clock for each identity, and all those of one host advance together.
            let ofHosts = advances.prefix(plan.memberCount).map(\.nanoseconds)
            let ofIdentities = repeatElement(ofHosts, count: identitiesPerHost).joined()
            action = .tick
            fields = [.init(.by, "<<\(ofIdentities.commaSeparated)>>")]
        case .action(let performed, let node, let ballot, let otherFields):
            action = performed
            fields = [.init(.node, node)]
            if let ballot, let number = ballotNumbers[ballot] {
                fields.append(.init(.ballot, number))
            }
            fields += otherFields
        }
        fields.insert(.init(.action, "\"\(action.rawValue)\""), at: 0)
        return (action, "[\(fields.commaSeparated)]")
    }

    /// In the model, ballots are numbers that belong to the identities in turn. Each ballot gets the next
    /// number that belongs to its owner, which keeps their order.
    private func numberBallots() -> [Ballot: Int] {
        let identityCount = plan.memberCount * identitiesPerHost
        func ownerOfNumber(_ number: Int) -> Int { (number - 1) % identityCount + 1 }
        var ballots: Set<Ballot> = []
        for case .action(_, _, let ballot?, _) in steps { ballots.insert(ballot) }
        var numbers: [Ballot: Int] = [:]
        var next = 1
        for ballot in ballots.sorted() {
            let owner = nodeNumbers[ballot.owner] ?? 1
            while ownerOfNumber(next) != owner { next += 1 }
            numbers[ballot] = next
            next += 1
        }
        return numbers
    }

    /// Says how often each action occurs, and how often the leader and the voters have changed.
    private func statistics(of actions: [TLAStep.Action]) -> String {
        let counts = Dictionary(grouping: actions, by: \.rawValue).sorted { $0.key < $1.key }
        let changes = Array(zip(chosenDecrees, chosenDecrees.dropFirst()))
        let elections = changes.count { $0.epoch != $1.epoch }
        let voterChanges = changes.count { $0.quorum != $1.quorum }
        return counts.map { "\($0.key)=\($0.value.count)" }.joined(separator: " ")
            + " elections=\(elections) voters=\(voterChanges)"
    }
}
