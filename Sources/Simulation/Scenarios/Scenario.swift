// SPDX-License-Identifier: Apache-2.0

/// A story from the literature, played by the real code: a script, a drawing of what happened, and
/// conclusions that are checked.
package struct Scenario: Sendable {
    /// The name on the command line.
    package let name: String
    /// A summary for `electsim list`, in at most 99 characters so that it fits on a line.
    package let summary: String
    /// The paper or the incident that the story comes from.
    package let source: String
    private let script: @Sendable () -> [Act]

    init(
        _ name: String,
        _ summary: String,
        source: String,
        script: @escaping @Sendable () -> [Act]
    ) {
        self.name = name
        self.summary = summary
        self.source = source
        self.script = script
    }

    /// Plays the story. The result is the same every time.
    package func perform() -> ScenarioResult {
        ScenarioResult(scenario: name, summary: summary, source: source, acts: script())
    }

    package static func named(_ name: String) -> Scenario? { all.first { $0.name == name } }

    /// All scenarios, in the order in which they are best read.
    package static let all: [Scenario] = [
        everythingWorks,
        naiveWaitForAll,
        naiveMajorityOfFirst,
        naiveTwoPhases,
        naiveDesignatedLeader,
        doubleAcknowledgement,
        twoGenerals,
        neverDeciding,
        duel,
        proposerCrashes,
        minorityProposes,
        twoAndTwo,
        pointOfNoReturn,
        leaderFailsAfterDecision,
        lostPromise,
        pausedLeader,
        staleLeader,
        memberThatNeverExisted,
        partialSwitchFailure,
        leaderRemoved,
    ]
}
