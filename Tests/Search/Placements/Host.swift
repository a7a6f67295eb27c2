// SPDX-License-Identifier: Apache-2.0

import Election
import Paxos
import Placement

/// One host of the search, and what a leader knows about it.
struct Host {
    enum Health: CaseIterable {
        case ready, recovering, failsA, failsB, failsBoth, cannotRun
        /// The service has failed here before and is repaired, or it fails now beside other units.
        case heldBack, unitFails
    }

    static let address = "electd-address@a.service"
    static let service = "app.service"

    let units: [String]
    var health: Health

    /// Every kind of host.
    static let all = [[service], [], [address], [service, address]].flatMap { units in
        let checks: [Health] = [.ready, .failsA, .failsB, .failsBoth, .cannotRun, .recovering]
        return (units == [service] ? Health.allCases : checks).map {
            Host(units: units, health: $0)
        }
    }

    var isWaiting: Bool { health == .recovering || health == .heldBack }

    func report(as node: NodeID, isOwn: Bool) -> HostReport {
        var report = HostReport(id: node)
        report.readyFor = .seconds(3600)
        report.isReady = health == .ready
        report.hasGreeted = true
        report.hasJob = !units.isEmpty
        report.units = units.map { Inventory.Item($0) }
        report.isRecovering = isWaiting
        switch health {
        case .ready: break
        case .failsA, .recovering: report.failures.checks = ["a"]
        case .failsB: report.failures.checks = ["b"]
        case .failsBoth: report.failures.checks = ["a", "b"]
        case .heldBack: report.failures.checks = ["earlier failure"]
        case .cannotRun, .unitFails: report.failures.preventsJob = isOwn
        }
        return report
    }
}
