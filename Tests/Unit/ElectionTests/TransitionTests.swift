// SPDX-License-Identifier: Apache-2.0

import LongTests
import Testing

@testable import Election
@testable import Scenarios

/// A change of voters while programs hold the leadership (R24).
@Suite struct TransitionTests {
    /// The number of voters before and after.
    static let changes = [(1, 3), (3, 5), (1, 5), (5, 3), (3, 1)]

    /// n1 leads, and has just been asked for the change. The other hosts are observers.
    private func begin(from old: Int, to new: Int, areSilent: Bool = false) -> Stage {
        // The last hosts become or stay voters, because the first ones made the majority so far.
        let names = (1...max(old, new)).map { "n\($0)" }
        let voters = ["n1"] + names.suffix(new - 1)
        let stage = Stage("cluster " + names.prefix(old).joined(separator: " "))
        for name in names.dropFirst(old) { stage.run("spare \(name):observer", "start \(name)") }
        let members = names.map { voters.contains($0) ? $0 : "\($0):observer" }
        stage.run("advance 100ms", "held n1")
        for name in names.dropFirst(old) where areSilent { stage.run("hold \(name)>n1 ack") }
        stage.run("ask n1 members " + members.joined(separator: " "))
        return stage
    }

    private func voters(_ stage: Stage) -> Int? { stage["n1"].record.decided?.state.voters.count }

    @Test("a change of voters withdraws nothing and ends no program", arguments: changes)
    func keepsTheLease(old: Int, new: Int) {
        let stage = begin(from: old, to: new)
        stage.run("advance 20ms")
        #expect(voters(stage) == new)
        #expect(!stage.tells("withdraws") && !stage.tells("asks its programs"))
    }

    @Test("a lease that was withdrawn counts until the programs have ended")
    func withdrawn() throws {
        let decree = try #require(Stage("cluster n1")["n1"].record.decided)
        var leader = Leader()
        leader.hold(true)
        leader.recordPublished(Answer(standing: .leader, decree: decree, validUntil: .never))
        leader.recordPublished(.unsure)
        leader.beginTransition(to: decree, timeout: .zero, at: .zero)
        let whileHeld = leader.advanceTransition(granted: .zero, lostPageEnd: .zero, at: .zero)
        leader.hold(false)
        let afterwards = leader.advanceTransition(granted: .zero, lostPageEnd: .zero, at: .zero)
        #expect(!whileHeld && afterwards)
    }

    @Test(
        "jobs never overlap, at whichever step of a change of voters the leader is cut off",
        .long,
        arguments: changes,
        [false, true]
    )
    func cut(change: (old: Int, new: Int), areSilent: Bool) {
        // A message takes 1 ms and a sync 0.5 ms, so nothing happens between these moments. Silent
        // new voters are given up after 500 ms.
        let moments =
            (0..<20).map { $0 * 500 } + (areSilent ? [500_500, 502_500, 510_000] : [])
        var takeovers = 0
        for moment in moments {
            let stage = begin(from: change.old, to: change.new, areSilent: areSilent)
            stage.run("advance \(moment)us")
            if moment == moments.last, stage["n1"].isAskedToLetGo { stage.run("letgo n1") }
            stage.run("cut n1>*", "cut *>n1", "advance 600ms")
            #expect(stage.lines.filter { $0.contains("TWO") } == [], "cut after \(moment) µs")
            if stage.tells("leads: epoch=2") { takeovers += 1 }
        }
        #expect((takeovers > 0) == (change.new > 1))
    }
}
