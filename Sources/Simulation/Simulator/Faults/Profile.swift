// SPDX-License-Identifier: Apache-2.0

/// A family of worlds that concentrates on one kind of trouble. docs/simulator.adoc describes each.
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

    /// Whether the hosts use the daemon's real sessions, rather than a `FakeSession`.
    var usesRealSessions: Bool { self == .session || self == .clones || self == .narrow }

    /// Draws the kinds of fault for one world.
    func drawFaults(_ prng: inout PRNG) -> [Fault] {
        func general(percent: Int, including certain: Fault? = nil) -> [Fault] {
            Fault.general.filter { prng.chance(percent: percent) || $0 == certain }
        }
        func subset(of faults: [Fault], oneIn count: Int) -> [Fault] {
            faults.filter { _ in prng.one(in: count) }
        }
        switch self {
        case .calm: return []
        case .swarm: return general(percent: 35)
        case .storm: return Fault.general
        case .canary: return [.crash, .cut]
        case .session: return general(percent: 25) + [.replay]
        case .clones: return general(percent: 25) + [.clone, .rollback]
        case .slewed: return general(percent: 25, including: .drift)
        case .far: return general(percent: 15)
        case .ready: return prng.one(in: 4) ? [.readiness] : general(percent: 25) + [.readiness]
        case .narrow:
            return subset(of: [.loss, .cut, .crash, .power, .pause, .transfer, .stop], oneIn: 4)
        case .passing:
            let ordinary: [Fault] = [
                .loss, .duplication, .delay, .cut, .crash, .power, .pause, .slowSync, .transfer,
                .stop,
            ]
            return subset(of: ordinary, oneIn: 5)
                + subset(of: [.move, .readiness, .upkeep], oneIn: 2)
                + [.turnover]
        case .jobs:
            if prng.one(in: 6) { return [.ripple] }
            return subset(of: [.loss, .cut, .crash, .power, .pause, .halfStep, .drift], oneIn: 4)
                + subset(of: [.transfer, .stop] + Fault.ofJobs, oneIn: 2)
        case .sick: return subset(of: [.loss, .cut, .crash, .pause, .transfer, .stop], oneIn: 3)
        }
    }
}
