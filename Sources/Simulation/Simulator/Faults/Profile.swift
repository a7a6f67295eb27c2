// SPDX-License-Identifier: Apache-2.0

import Election

/// Which faults a seed may have. docs/simulator.adoc lists the profiles.
package enum Profile: String, CaseIterable, Sendable {
    case calm
    case swarm
    case storm
    case canary
    case session
    case clones
    case slewed
    case far
    case ready
    case narrow
    case passing
    case jobs
    case sick

    var isSealed: Bool { self == .session || self == .clones || self == .narrow }

    func faults(_ dice: inout Dice) -> [Fault] {
        switch self {
        case .calm: []
        case .swarm: Fault.survivable.filter { _ in dice.chance(ppm: 350_000) }
        case .storm: Fault.survivable
        case .canary: [.crash, .cut]
        case .session:
            Fault.survivable.filter { _ in dice.chance(ppm: 250_000) } + [.replay]
        case .clones:
            Fault.survivable.filter { _ in dice.chance(ppm: 250_000) } + [.clone, .rollback]
        case .slewed:
            Fault.survivable.filter { dice.chance(ppm: 250_000) || $0 == .drift }
        case .far: Fault.survivable.filter { _ in dice.chance(ppm: 150_000) }
        case .ready where dice.one(in: 4): [.readiness]
        case .ready: Fault.survivable.filter { _ in dice.chance(ppm: 250_000) } + [.readiness]
        case .passing:
            [
                .loss, .duplication, .delay, .cut, .crash, .power, .pause, .slowSync, .transfer,
                .stop,
            ]
            .filter { _ in dice.one(in: 5) }
                + [.move, .readiness, .upkeep].filter { _ in dice.one(in: 2) } + [.turnover]
        case .jobs where dice.one(in: 6): [.ripple]
        case .jobs:
            [.loss, .cut, .crash, .power, .pause, .halfStep, .drift].filter { _ in dice.one(in: 4) }
                + ([.transfer, .stop] + Fault.ofJobs).filter { _ in dice.one(in: 2) }
        case .sick: [.loss, .cut, .crash, .pause, .transfer, .stop].filter { _ in dice.one(in: 3) }
        case .narrow:
            [.loss, .cut, .crash, .power, .pause, .transfer, .stop].filter { _ in dice.one(in: 4) }
        }
    }
}
