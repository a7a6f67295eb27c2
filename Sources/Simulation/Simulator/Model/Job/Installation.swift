// SPDX-License-Identifier: Apache-2.0

import Election
import JobRules
import Paxos

/// Which hosts have which of the job's units. Operators forget hosts, and electd must still find one
/// that can run the job.
struct Installation {
    private enum MissingUnit { case virtualIP, service, none }

    /// Whether hosts may lack the whole job, as in a third of the worlds of the profile `jobs`.
    let isUneven: Bool
    fileprivate var hostsWithoutJob: Set<Int> = []
    /// These two matter only with `JobFeature.differentUnits`.
    fileprivate var hostsWithoutVirtualIP: Set<Int> = []
    fileprivate var hostsWithoutService: Set<Int> = []
    /// Whether the job was installed or removed anywhere while the world ran.
    fileprivate(set) var hasChanged = false

    init(_ plan: Plan) {
        var dice = Dice(seed: plan.seed, stream: .installation)
        isUneven = plan.profile == .jobs && !plan.hasOnlyTolerableFaults && dice.one(in: 3)
        guard !plan.hasOnlyTolerableFaults else { return }
        let hosts = 0..<plan.hostCount
        if isUneven { hostsWithoutJob = Set(hosts.filter { _ in dice.one(in: 3) }) }
        for host in hosts {
            switch dice.pick(weighted: [MissingUnit.virtualIP: 2, .service: 1, .none: 3]) {
            case .virtualIP: hostsWithoutVirtualIP.insert(host)
            case .service: if host != hosts.first, !isUneven { hostsWithoutService.insert(host) }
            case .none: break
            }
        }
    }
}

extension World {
    /// Whether the host has any units for the leader.
    func hasJob(_ host: Int) -> Bool {
        setup.usesUnits && !installation.hostsWithoutJob.contains(host)
    }

    func hasService(_ host: Int) -> Bool {
        hasJob(host)
            && !(setup.has(.differentUnits) && installation.hostsWithoutService.contains(host))
    }

    /// Whether the host has the virtual IP whenever the job is installed there.
    func hasVirtualIP(_ host: Int) -> Bool {
        setup.leaderUnits.contains(JobSetup.virtualIP)
            && !installation.hostsWithoutVirtualIP.contains(host)
    }

    func hasAllUnits(_ host: Int) -> Bool {
        unitSet(of: host).leader.members.count == setup.leaderUnits.count
    }

    /// Units that do not belong to the leader exist on every host.
    func isInstalled(_ unit: UnitName, on host: Int) -> Bool {
        !setup.units.leader.units.contains(unit)
            || (hasJob(host) && unitSet(of: host).leader.units.contains(unit))
    }

    /// The units as electd-switch finds them on this host.
    func unitSet(of host: Int) -> UnitSet {
        guard hasJob(host) else { return setup.unitsWithoutJob }
        guard hasService(host) else { return setup.unitsWithoutService }
        let lacksVirtualIP = installation.hostsWithoutVirtualIP.contains(host)
        return lacksVirtualIP ? setup.unitsWithoutVirtualIP : setup.units
    }

    /// Installs or removes the job, unless electd-switch is acting for a leader on that host.
    mutating func toggleInstallation(on host: Int) {
        let machine = hosts[host].machine
        guard machine.files.switchState.listed == nil, machine.electdSwitch.pendingActions.isEmpty
        else {
            return
        }
        // A unit that starts after its removal is an ordinary unit, which electd need not stop.
        guard setup.units.leader.units.allSatisfy({ machine.systemd[$0].queuedJob != .start })
        else {
            return
        }
        installation.hostsWithoutJob.formSymmetricDifference([host])
        installation.hasChanged = true
        log(.jobChange, on: host, hasJob(host) ? "the job is installed" : "the job is removed")
        wakeAllProcesses(on: host)
    }
}
