// SPDX-License-Identifier: Apache-2.0

import FoundationEssentials
import LongTests
import Testing

/// The proof allows its steps in any order, so `SafetyCore` must be safe whenever its methods are
/// called. This test calls them at random, without a `Replica`, and checks the proof's theorems
/// after each call.
///
///     Scheduler ── who acts, and how ──▶ CoreWorld ── after each step ──▶ Theorems
///                                         │      │
///                                  CoreHost ◀──▶ LossyNetwork
///
/// A failure names its seed. `SEED=7 WORLDS=1` repeats only that world.
@Suite struct AnyOrderTests {
    private static let stepsPerWorld = 5000

    private var seeds: ClosedRange<Int> {
        let environment = ProcessInfo.processInfo.environment
        let count = environment["WORLDS"].flatMap { Int($0) } ?? (runsLongTests ? 400 : 16)
        let last = count * (environment["SEED"].flatMap { Int($0) } ?? 1)
        return (last - count + 1)...last
    }

    @Test("the core is safe in any order of its steps")
    func anyOrder() { search(losesPages: false) }

    @Test("the core is safe even if lease pages are deleted while programs read them")
    func lostPages() { search(losesPages: true) }

    private func search(losesPages: Bool) {
        var histories: [Theorems] = []
        for seed in seeds {
            var world = CoreWorld(seed: seed, losesPages: losesPages)
            do {
                try world.run(steps: Self.stepsPerWorld)
            } catch {
                let steps = lastSteps(of: seed, losesPages: losesPages)
                Issue.record("seed \(seed): \(error.description), after\n\(steps)")
                return
            }
            histories.append(world.theorems)
        }

        // A world in which nothing happens is safe too, so most worlds must have been at risk.
        let half = histories.count / 2
        #expect(histories.count(where: \.hasLeaseMoved) >= half)
        #expect(histories.count(where: \.hasLeaderChanged) >= half)
        #expect(histories.count(where: \.haveVotersChanged) >= half)
    }

    /// Runs a world that has failed again, this time with a trace.
    private func lastSteps(of seed: Int, losesPages: Bool) -> String {
        var world = CoreWorld(seed: seed, losesPages: losesPages)
        world.trace = []
        try? world.run(steps: Self.stepsPerWorld)
        return (world.trace ?? []).suffix(200).joined(separator: "\n")
    }
}
