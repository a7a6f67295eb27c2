// SPDX-License-Identifier: Apache-2.0

import Election
import JobRules
import Paxos

// Trouble must neither keep disturbing the job, nor leave marks once it has passed.

extension World {
    /// What still distinguishes this cluster from one that never had a fault; nil if nothing does.
    var abnormality: String? { hostAbnormality ?? leaseAbnormality }

    private var leaseAbnormality: String? {
        // In the profile `far`, the network stays too slow for the configured lease.
        guard let settings = history.newest?.state.settings,
            settings.configuredLeaseMilliseconds != nil, plan.profile != .far
        else { return nil }
        return "the lease is still \(settings.lease)"
    }

    var hostAbnormality: String? {
        guard let state = history.newest?.state else { return nil }
        for host in hosts where !host.staysDown {
            guard let process = host.process, let member = state.member(host.node) else { continue }
            if !member.isUp { return "\(host.node) still counts as down" }
            if process.inspect({ $0.isSuspect(at: local(host.index)) }), plan.profile != .far {
                return "\(host.node) is still suspect"
            }
            if process.inspect({ $0.hasOpenCommands }) {
                return "a command still waits on \(host.node)"
            }
        }
        return nil
    }

    /// Twelve minutes after the last fault, the lease is as configured, no command waits, and no
    /// running host has a penalty; if `preempt-after` moves the leadership meanwhile, the lease has
    /// twelve minutes from that move.
    func clusterReturnsToNormal() {
        if let abnormality { violate("clusterReturnsToNormal", abnormality) }
    }

    /// A third of the worlds leave recoveries to the trial.
    var savesRecoveryForTrial: Bool { plan.seed.isMultiple(of: 3) }

    /// Leaves the cluster idle until it is back to normal, which may take ten minutes on a slow clock.
    /// That is many times the length of a world, so outside the profile `sick` only a sample waits.
    mutating func awaitNormal() {
        guard violation == nil, histories.count == 1, !hasCopies, isElectable, abnormality != nil
        else { return }
        let isSampled =
            plan.seed.isMultiple(of: 25) && plan.settings.heartbeat >= .milliseconds(100)
        let waits = plan.profile == .sick || (isSampled && traceWriter == nil)
        if waive(.longRecovery, if: !waits) { return }
        let timeout = Moment.minutes(12)
        let deadline = now + timeout
        var leaseDeadline = deadline
        while violation == nil, abnormality != nil,
            now < (hostAbnormality == nil ? leaseDeadline : deadline), let before = history.newest
        {
            _ = pass(plan.lease)
            // When a suspicion ends, a priority may bring the job back. That leader has other round
            // trips, so it measures for ten minutes of its own before it shortens the lease.
            if now < deadline, history.newest?.preempts(before) == true {
                leaseDeadline = now + timeout
            }
        }
        clusterReturnsToNormal()
    }
}
