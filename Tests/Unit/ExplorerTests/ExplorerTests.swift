// SPDX-License-Identifier: Apache-2.0

import Election
import LongTests
import Testing

@testable import Explorer

/// A jug of three litres, a jug of five litres, and a tap.
private struct Jugs: SearchState {
    var three = 0
    var five = 0
    /// The number of litres in the larger jug that counts as a violation.
    let wanted: Int

    var fingerprint: UInt64 { UInt64(three * 10 + five + 1) }

    var violation: Violation? { five == wanted ? Violation(.noFalseAlarm, "\(five) litres") : nil }

    private var steps: [(String, Jugs)] {
        func after(_ three: Int, _ five: Int) -> Jugs {
            Jugs(three: three, five: five, wanted: wanted)
        }
        let toFive = min(three, 5 - five)
        let toThree = min(five, 3 - three)
        return [
            ("fill the three", after(3, five)), ("fill the five", after(three, 5)),
            ("empty the three", after(0, five)), ("empty the five", after(three, 0)),
            ("pour into the five", after(three - toFive, five + toFive)),
            ("pour into the three", after(three + toThree, five - toThree)),
        ]
    }

    func forEachSuccessor(_ visit: (Jugs) -> Void) {
        for (_, world) in steps { visit(world) }
    }

    func describeStep(_ number: Int) -> [String] { [steps[number].0] }
}

@Suite("a search")
struct SearchTests {
    @Test("finds the shortest way to a violation")
    func shortest() {
        let result = Search(from: Jugs(wanted: 4)).run(depth: nil)
        #expect(result.violation == Violation(.noFalseAlarm, "4 litres"))
        #expect(
            result.counterexample == [
                "  1  fill the five", "  2  pour into the three", "  3  empty the three",
                "  4  pour into the three", "  5  fill the five", "  6  pour into the three",
            ]
        )
    }

    @Test("ends when there are no more states")
    func complete() {
        let result = Search(from: Jugs(wanted: 6)).run(depth: nil)
        #expect(result.states == 16)
        guard case .complete = result.outcome else {
            Issue.record("\(result.outcome)")
            return
        }
    }

    @Test("reports that it stopped early")
    func bounded() {
        let result = Search(from: Jugs(wanted: 4)).run(depth: 3)
        #expect(result.depth == 3)
        guard case .bounded = result.outcome else {
            Issue.record("\(result.outcome)")
            return
        }
    }
}

@Suite("the world of \"Paxos Made Simple\"")
struct PaxosWorldTests {
    @Test("every property holds in all 12,376 states within twelve steps")
    func counted() {
        let result = PaxosWorld().explore(depth: 12)
        #expect(result.violation == nil, "\(result.counterexample)")
        #expect(result.states == 12_376)
        #expect(result.depth == 12)
    }

    @Test("an acceptor that forgets what it accepted violates P2c")
    func forgetful() {
        let result = PaxosWorld().explore(acceptor: Forgetful.self, depth: 16)
        #expect(result.violation?.property == .p2c, "\(result)")
        #expect(result.counterexample.last?.contains("proposes") ?? false)
    }

    @Test("an acceptor that breaks a promise is reported")
    func faithless() {
        let result = PaxosWorld().explore(acceptor: Faithless.self, depth: 8)
        #expect(result.violation?.property == .promisesNeverGoDown, "\(result)")
        #expect(result.depth == 4)
    }

    @Test("a proposer that ignores reported values violates P2c")
    func headstrong() {
        let result = PaxosWorld().explore(proposer: Headstrong.self, depth: 16)
        #expect(result.violation?.property == .p2c, "\(result)")
    }
}

@Suite("three real replicas")
struct ReplicaWorldTests {
    @Test(
        "every property holds within six steps in every world of 'electsim explore'",
        .long,
        arguments: Exploration.all
    )
    func allHold(_ world: Exploration) {
        let result = world.run(depth: 6)
        #expect(result.violation == nil, "\(world.name): \(result.counterexample)")
        #expect(result.states > 20)
    }

    @Test("without a hold-off after a start, two leases overlap")
    func noHoldOff() {
        let world = ReplicaWorld(start: .oneGrantExpired, ticks: 0, crashes: 1)
        let result = world.explore(Flawed<NoHoldOff>.self, depth: 11)
        #expect(result.violation?.property == .leasesNeverOverlap, "\(result)")
        #expect(result.counterexample.contains { $0.hasSuffix("n2 dies; its page stays") })
    }

    @Test("a voter that keeps half of its grant lets two leases overlap")
    func halfGrant() {
        let world = ReplicaWorld(start: .oneGrantExpired, ticks: 1)
        let result = world.explore(Flawed<HalfGrant>.self, depth: 10)
        #expect(result.violation?.property == .leasesNeverOverlap, "\(result)")
    }

    @Test("clocks outside the bound let two leases overlap")
    func driftTooSmall() {
        let world = ReplicaWorld(start: .leading, ticks: 2, clockBound: ClockBound(ppm: 50_000))
        let result = world.explore(depth: 10)
        #expect(result.violation?.property == .leasesNeverOverlap, "\(result)")
    }

    @Test("a replica that forgets a promise is reported", .long)
    func lostPromise() {
        let world = ReplicaWorld(start: .leaseExpired, ticks: 0, crashes: 1)
        let result = world.explore(Flawed<LostPromise>.self, depth: 13)
        #expect(result.violation?.property == .promisesSurvive, "\(result)")
    }

    @Test("a message that leaves before the sync is reported")
    func hasty() {
        let world = ReplicaWorld(start: .leaseExpired, ticks: 1, syncsSeparately: true)
        let result = world.explore(Hasty.self, depth: 8)
        #expect(result.violation?.property == .durableThenSent, "\(result)")
    }

    @Test(
        "another host leads after exactly the expected steps",
        .long,
        arguments: [
            (ReplicaWorld(start: .leaseExpired, ticks: 0), 7),
            (ReplicaWorld(start: .leading, ticks: 2), 9),
            (ReplicaWorld(start: .leading, ticks: 0, command: .transfer(to: "n2")), 11),
            (ReplicaWorld(start: .leading, ticks: 0, command: .keepOnlyVoter("n2")), 5),
        ]
    )
    func another(_ world: ReplicaWorld, _ steps: Int) {
        let result = world.explore(Flawed<Herald>.self, depth: steps)
        #expect(result.violation?.property == .noFalseAlarm, "\(world) \(result)")
        #expect(result.depth == steps)
        #expect(result.counterexample.contains { $0.hasSuffix("n2: leads: epoch=2") })
    }
}
