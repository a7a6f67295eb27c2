// SPDX-License-Identifier: Apache-2.0

import Election
import JobRules
import Paxos

/// The hosts that have the job. In a third of the worlds with units, some lack it.
struct Installation {
    let isUneven: Bool
    fileprivate var lacking: Set<Int> = []
    /// With `JobFeature.differentUnits`, the hosts that lack one part of the job.
    fileprivate var withoutAddress: Set<Int> = []
    fileprivate var withoutService: Set<Int> = []
    fileprivate(set) var hasChanged = false
    var epoch: UInt64 = 0
    /// Whether an operator has named the leader of that epoch.
    var isNamed = false
    /// How many epochs in a row have begun with a hand-over by an unready leader.
    var unreadyMoves = 0

    init(_ plan: Plan) {
        var dice = Dice(seed: plan.seed, 21)
        isUneven = plan.profile == .jobs && !plan.hasOnlyTolerableFaults && dice.one(in: 3)
        if isUneven { lacking = Set((0..<plan.hosts).filter { _ in dice.one(in: 3) }) }
        for host in 0..<plan.hosts where !plan.hasOnlyTolerableFaults {
            switch dice.below(6) {
            case 0, 1: withoutAddress.insert(host)
            case 2 where host > 0 && !isUneven: withoutService.insert(host)
            default: break
            }
        }
    }
}

extension World {
    func hasJob(_ host: Int) -> Bool { setup.usesUnits && !installation.lacking.contains(host) }

    func hasService(_ host: Int) -> Bool {
        hasJob(host) && !(setup.has(.differentUnits) && installation.withoutService.contains(host))
    }

    /// Whether the host has a virtual IP whenever the job is installed there.
    func hasAddress(_ host: Int) -> Bool {
        setup.members.contains(JobSetup.address) && !installation.withoutAddress.contains(host)
    }

    func unitSet(of host: Int) -> UnitSet {
        guard hasJob(host) else { return setup.setWithoutJob }
        guard hasService(host) else { return setup.setWithoutService }
        return installation.withoutAddress.contains(host) ? setup.setWithoutAddress : setup.set
    }

    /// Installs or removes the job while electd-switch does not act for a leader.
    mutating func toggleInstallation(on host: Int) {
        let machine = hosts[host].machine
        guard machine.files.listed == nil, machine.pendingSwitchActions.isEmpty else { return }
        // A unit that starts after its removal is an ordinary unit, which electd need not stop.
        guard setup.set.leader.units.allSatisfy({ machine[$0].queuedJob != .start }) else { return }
        installation.lacking.formSymmetricDifference([host])
        trace.record(
            now,
            host,
            .jobChange,
            0,
            hasJob(host) ? "the job is installed" : "the job is removed"
        )
        installation.hasChanged = true
        wakeParts(of: host)
    }

    func hasAllUnits(_ host: Int) -> Bool {
        unitSet(of: host).leader.members.count == setup.members.count
    }
}
