// SPDX-License-Identifier: Apache-2.0

import Paxos

@testable import Election

/// Random choices that depend only on a seed.
struct Dice {
    private var random: SplitMix64

    init(seed: Int) { random = SplitMix64(seed: UInt64(seed)) }

    mutating func below(_ bound: Int) -> Int { Int(random.below(UInt64(bound))) }
    mutating func oneIn(_ count: Int) -> Bool { below(count) == 0 }
    mutating func pick<Value>(_ values: [Value]) -> Value { values[below(values.count)] }
}

/// Decides which host acts next, and what it does.
///
/// Every action is possible at every moment, but they are not equally likely. With uniform choices
/// hardly any lease would come about, and it would take a million steps to catch even a voter
/// without stickiness. So the scheduler prefers actions that make progress, and lets a leader fall
/// silent while its rivals act. The mutants that are caught by this test guard the numbers below; run them
/// after you change one.
struct Scheduler {
    enum Action: Int, CaseIterable {
        // The network, the clocks, the disk and the process.
        case deliver, duplicate, tick, awaitGrants, changeConditions
        case beginWrite, finishWrite, reportWrite, crash, restart
        // The steps that a host takes of its own accord.
        case stand, prepare, propose, choose, sendDecree, heartbeat, publish
        case release, abandonOldBallots, abandonBallots, abandonLeadership, halt

        /// How often the action is drawn, relative to the others.
        var weight: Int {
            switch self {
            case .deliver: 1500
            case .beginWrite, .finishWrite, .reportWrite: 750
            case .choose: 500
            case .restart: 300
            case .publish: 200
            case .prepare: 150
            case .propose: 130
            case .sendDecree, .heartbeat: 70
            case .duplicate: 50
            case .stand: 40
            case .awaitGrants: 15
            case .crash, .release: 10
            case .changeConditions: 8
            case .tick: 5
            case .abandonOldBallots: 2
            case .abandonBallots, .abandonLeadership, .halt: 1
            }
        }
    }

    /// What a host goes through for a while. Faults that last do more harm than single ones.
    struct Conditions {
        /// For each action, how many of sixteen chances the host takes.
        var eagerness = [Int](repeating: 16, count: Action.allCases.count)
        /// The host's side of a network partition.
        var isCutOff = false
        /// How many nanoseconds its clock advances in a true microsecond.
        var clockRate: Int64 = 1000
    }

    private static let urn = Action.allCases.flatMap { Array(repeating: $0, count: $0.weight) }

    /// The higher this is, the rarer are faults in this world.
    let calm: Int
    private(set) var conditions: [Conditions]
    /// The longest tick, in microseconds.
    private(set) var pace = 0
    /// Whether time nearly stands still, so that many steps happen during one lease.
    var isTimeSlow: Bool { pace <= 10 }

    init(hosts: Int, _ dice: inout Dice) {
        calm = dice.pick([4, 12, 40])
        conditions = Array(repeating: Conditions(), count: hosts)
        for host in 0..<hosts { changeConditions(of: host, leads: false, &dice) }
    }

    mutating func changeConditions(of host: Int, leads: Bool, _ dice: inout Dice) {
        var new = Conditions()
        for action in Action.allCases where action != .changeConditions && dice.oneIn(4 * calm) {
            new.eagerness[action.rawValue] = dice.below(2)
        }
        if dice.oneIn(calm) { new.eagerness[Action.finishWrite.rawValue] = dice.below(2) }
        for action in [Action.stand, .sendDecree, .awaitGrants, .crash, .release] {
            if dice.oneIn(2) { new.eagerness[action.rawValue] = 2 }
        }
        // A busy leader would outbid each rival before that rival could do harm.
        if leads, !dice.oneIn(4) {
            for action in [Action.stand, .propose, .sendDecree] {
                new.eagerness[action.rawValue] = 0
            }
        }
        new.isCutOff = dice.oneIn(leads ? 2 : 2 * calm)
        // The extremes are those of `ClockBound.slewed`.
        new.clockRate = dice.pick([900, 900, 1000, 1100, 1100])
        conditions[host] = new
        pace = dice.pick([10, 10, 1000, 30_000])
    }

    /// Draws a host and an action. One that is not useful now is usually drawn again.
    func next(
        _ dice: inout Dice,
        isUseful: (Action, Int) -> Bool
    ) -> (action: Action, host: Int) {
        while true {
            let action = Self.urn[dice.below(Self.urn.count)]
            let host = dice.below(conditions.count)
            guard dice.below(16) < conditions[host].eagerness[action.rawValue] else { continue }
            if isUseful(action, host) || dice.oneIn(24) { return (action, host) }
        }
    }
}
