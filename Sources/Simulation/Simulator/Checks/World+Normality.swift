// SPDX-License-Identifier: Apache-2.0

import Election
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

    /// A leader that stays sick restarts the job at most four times, and a sick follower never
    /// does; with late packets, the sick leader's restarts in one epoch count as one if they follow
    /// the first within a round trip.
    func sickHostStopsFewJobs(_ host: Int, restarts: Int, allowed: Int) {
        guard restarts > allowed else { return }
        violate(
            "sickHostStopsFewJobs",
            "the job has restarted \(restarts) times, although only \(hosts[host].node) is sick"
        )
    }

    /// If every leader falls sick, each host gets only one turn.
    func sickClusterMovesOneRound(moves: Int) {
        guard moves >= hosts.count else { return }
        violate("sickClusterMovesOneRound", "\(moves) moves among \(hosts.count) sick hosts")
    }

    /// On a healthy network, a planned hand-over just after a decree goes to the highest priority.
    func bestHostTakesOver(_ best: Int, from former: Int) {
        guard !leads(best) else { return }
        violate(
            "bestHostTakesOver",
            "\(hosts[former].node) has not handed over to \(hosts[best].node); " + activities
        )
    }

    /// A transfer finishes although the job waits for a change of a label while it stops.
    /// Called when a transfer from this host has had enough time.
    func stoppingJobIsServed(on host: Int) {
        guard leads(host) else { return }
        violate("stoppingJobIsServed", "\(hosts[host].node) and its job wait for each other")
    }
}
