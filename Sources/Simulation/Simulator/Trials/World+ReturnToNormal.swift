// SPDX-License-Identifier: Apache-2.0

import Election
import Paxos

// Trouble must leave no marks once it has passed. This trial leaves the cluster idle until it can no
// longer be told from one that never had a fault.

extension World {
    /// A leader measures for ten minutes before it shortens its lease, and its clock may be slow.
    private static let normalityTimeout = Span.minutes(12)

    /// The wait is many times longer than the rest of a world, so outside the profile `sick`, only a
    /// sample of the worlds with few heartbeats affords it.
    private var affordsWaitForNormality: Bool {
        let isSampled = plan.seed.isMultiple(of: 25) && plan.heartbeat >= .milliseconds(100)
        return plan.profile == .sick || (isSampled && tlaWriter == nil)
    }

    mutating func awaitReturnToNormal() {
        guard violation == nil, !hasSeveralClusters, !hasCopiedDisks, canElect, abnormality != nil
        else {
            return
        }
        if waive(.longRecovery, if: !affordsWaitForNormality) { return }
        let deadline = now + Self.normalityTimeout
        var leaseDeadline = deadline
        while violation == nil, abnormality != nil,
            now < (hostAbnormality == nil ? leaseDeadline : deadline), let previous = history.newest
        {
            advance(by: plan.lease)
            // When a suspicion ends, a priority may bring the job back. That leader has other round
            // trips, so it measures for ten minutes of its own before it shortens the lease.
            if now < deadline, history.newest?.preempts(previous) == true {
                leaseDeadline = now + Self.normalityTimeout
            }
        }
        clusterReturnsToNormal()
    }

    /// Twelve minutes after the last fault, the lease is as configured, no command waits, and no
    /// running host has a penalty; if `preempt-after` moves the leadership meanwhile, the lease has
    /// twelve minutes from that move.
    private func clusterReturnsToNormal() {
        if let abnormality { violate(.clusterReturnsToNormal, abnormality) }
    }

    /// Describes a mark that the faults have left; nil if there is none.
    private var abnormality: String? { hostAbnormality ?? leaseAbnormality }

    private var leaseAbnormality: String? {
        // In the profile `far`, the network stays too slow for the configured lease.
        guard let settings = history.newest?.state.settings,
            settings.configuredLeaseMilliseconds != nil, plan.profile != .far
        else { return nil }
        return "the lease is still \(settings.lease)"
    }

    private var hostAbnormality: String? {
        guard let state = history.newest?.state else { return nil }
        for host in hosts where !host.staysDown {
            guard let process = host.process, let member = state.member(host.node) else { continue }
            let time = localTime(on: host.index)
            if !member.isUp { return "\(host.node) still counts as down" }
            if process.inspect({ $0.isSuspect(at: time) }), plan.profile != .far {
                return "\(host.node) is still suspect"
            }
            if process.inspect({ $0.hasOpenCommands }) {
                return "a command still waits on \(host.node)"
            }
        }
        return nil
    }
}
