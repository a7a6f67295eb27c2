// SPDX-License-Identifier: Apache-2.0

import Election
import Paxos
import Placement

/// One host of the search, and what a leader of each release knows about it.
struct Host {
    enum Release: CaseIterable, Comparable { case v020, v030, v040, v050, current }
    enum Health: CaseIterable {
        case ready, recovering, failsA, failsB, failsBoth, cannotRun
        /// The service has failed here before and is repaired, or it fails now beside other units.
        case heldBack, unitFails
    }

    static let address = "electd-address@a.service"
    static let service = "app.service"

    let release: Release
    let units: [String]
    var health: Health

    /// Every kind of host, without the differences that its release does not report.
    static let all = Release.allCases.flatMap { release in
        let unitSets = [[service], [], [address], [service, address]]
        let count = release == .v020 ? 1 : release == .v030 ? 2 : unitSets.count
        return unitSets.prefix(count).flatMap { units in
            healths(of: release, with: units).map {
                Host(release: release, units: units, health: $0)
            }
        }
    }

    private static func healths(of release: Release, with units: [String]) -> [Health] {
        let checks: [Health] = [.ready, .failsA, .failsB, .failsBoth, .cannotRun]
        return switch release {
        case .v020, .v030: [.ready, .cannotRun]
        case .v040: checks
        // Release 0.5.0 differs from the present one only after a failure of the job.
        case .v050: units == [service] ? [.ready, .recovering, .failsA, .cannotRun] : []
        case .current: units == [service] ? Health.allCases : checks + [.recovering]
        }
    }

    var isWaiting: Bool { health == .recovering || health == .heldBack }

    /// An older leader is modelled as the present rules without the facts that it did not use.
    func report(as node: NodeID, to reader: Release, isOwn: Bool) -> HostReport {
        var report = HostReport(id: node)
        report.readyFor = .seconds(3600)
        report.isReady = health == .ready
        let shared = min(release, reader)
        report.sendsInventory = shared >= .v040
        guard shared >= .v030 else { return report }
        report.hasJob = !units.isEmpty
        guard shared >= .v040 else { return report }
        // Release 0.4.0 moves only for a service, and not for an address beside it.
        report.units = units.prefix(reader == .v040 ? 1 : 2).map { Inventory.Item($0) }
        report.isRecovering = isWaiting && shared >= .v050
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
