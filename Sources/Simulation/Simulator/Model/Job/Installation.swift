// SPDX-License-Identifier: Apache-2.0

import Election
import JobRules
import JobTypes
import Paxos

/// Which hosts have which of the job's units. Operators forget hosts, and electd must still find one
/// that can run the job.
struct Installation {
    private enum MissingUnit { case virtualIP, service, none }

    /// Whether hosts may lack the whole job. That holds in a third of the worlds of the profile `jobs`,
    /// and then for a third of their hosts.
    let mayLackJob: Bool
    fileprivate var hostsWithoutJob: Set<Int> = []
    /// These two matter only with `JobFeature.differentUnits`.
    fileprivate var hostsWithoutVirtualIP: Set<Int> = []
    fileprivate var hostsWithoutService: Set<Int> = []
    /// Whether the job was installed or removed anywhere while the world ran.
    fileprivate(set) var hasChanged = false

    init(_ plan: Plan) {
        var prng = PRNG(seed: plan.seed, stream: .installation)
        mayLackJob = plan.profile == .jobs && !plan.hasOnlyTolerableFaults && prng.one(in: 3)
        guard !plan.hasOnlyTolerableFaults else { return }
        let hosts = 0..<plan.hostCount
        if mayLackJob { hostsWithoutJob = Set(hosts.filter { _ in prng.one(in: 3) }) }
        for host in hosts {
            // Half of the hosts have all units, a third lack the virtual IP, and a sixth the
            // service.
            switch prng.pick(weighted: [MissingUnit.virtualIP: 2, .service: 1, .none: 3]) {
            case .virtualIP: hostsWithoutVirtualIP.insert(host)
            // The service must be installed somewhere, so the first host never lacks only the
            // service. Neither does any host of a world in which hosts may lack the whole job.
            case .service: if host != hosts.first, !mayLackJob { hostsWithoutService.insert(host) }
            case .none: break
            }
        }
    }
}

extension World {
    /// Whether the host has any units for the leader.
    func hasJob(_ host: Int) -> Bool {
        jobSetup.usesUnits && !installation.hostsWithoutJob.contains(host)
    }

    /// Whether the host has the job's main service.
    func hasService(_ host: Int) -> Bool {
        hasJob(host)
            && !(jobSetup.has(.differentUnits) && installation.hostsWithoutService.contains(host))
    }

    /// Whether the host has the virtual IP whenever the job is installed there.
    func hasVirtualIP(_ host: Int) -> Bool {
        jobSetup.leaderUnits.contains(JobSetup.virtualIP)
            && !installation.hostsWithoutVirtualIP.contains(host)
    }

    func hasAllUnits(_ host: Int) -> Bool {
        unitSet(of: host).leader.members.count == jobSetup.leaderUnits.count
    }

    /// Whether the host has the unit. Units that do not belong to the leader exist on every host.
    func isInstalled(_ unit: UnitName, on host: Int) -> Bool {
        !jobSetup.units.leader.units.contains(unit)
            || (hasJob(host) && unitSet(of: host).leader.units.contains(unit))
    }

    /// The units as electd-switch finds them on this host.
    func unitSet(of host: Int) -> UnitSet {
        guard hasJob(host) else { return jobSetup.unitsWithoutJob }
        guard hasService(host) else { return jobSetup.unitsWithoutService }
        let lacksVirtualIP = installation.hostsWithoutVirtualIP.contains(host)
        return lacksVirtualIP ? jobSetup.unitsWithoutVirtualIP : jobSetup.units
    }

    /// Installs or removes the job, unless electd-switch is acting on that host, or the start of
    /// one of the leader's units is queued.
    mutating func toggleInstallation(on host: Int) {
        let runtime = hosts[host].jobRuntime
        let isSwitchIdle =
            runtime.files.switchState.listed == nil && runtime.electdSwitch.pendingActions.isEmpty
        // A unit that starts after its removal is an ordinary unit, which electd need not stop.
        let isStartQueued = jobSetup.units.leader.units.contains {
            runtime.systemd[$0].queuedJob == .start
        }
        guard isSwitchIdle, !isStartQueued else { return }
        installation.hostsWithoutJob.formSymmetricDifference([host])
        installation.hasChanged = true
        log(.jobChange, on: host, hasJob(host) ? "the job is installed" : "the job is removed")
        wakeAllProcesses(on: host)
    }
}
