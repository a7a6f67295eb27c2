// SPDX-License-Identifier: Apache-2.0

import Election
import Paxos

// The outcome of a `RecoveryTrial`. A host *gives way* when it stops because it has met the
// survivor of a recovery. It must do so if its own cluster was lost, and must not if that cluster
// still has a leader.

extension World {
    /// A generous estimate of the syncs for which an election waits, including repeated attempts.
    private static let syncsPerElection = 20

    /// A mistaken recovery stops no host of a cluster with a leader, even after restarts. The
    /// property is called `mistakesStopNoMajority`, because those hosts are the majority that the
    /// operator has wrongly taken for lost.
    func checkHostsOutliveMistakenRecovery(_ trial: RecoveryTrial) {
        guard let stopped = trial.others.first(where: { hosts[$0].staysDown }) else { return }
        // An election can finish an old change that leaves the survivor as the only candidate.
        let state = (history.newest ?? trial.newest).state
        let hasCandidate = trial.others.contains { state.member(hosts[$0].node)?.mayLead == true }
        if waive(.onlySurvivor, if: !hasCandidate) { return }
        // Hosts wait only `longOutage` for a new leader (R25, recovery). An election needs several
        // syncs in a row, so slow disks can delay it for longer.
        let isLeaderless = !trial.others.contains { hosts[$0].node == history.newest?.leader }
        let hasSlowDisks =
            plan.syncTime.upperBound > max(plan.lease, plan.longOutage / Self.syncsPerElection)
        if waive(.slowFailover, if: isLeaderless && hasSlowDisks && !gaveWayEarly) { return }
        violate(
            .mistakesStopNoMajority,
            "\(hosts[stopped].node) gave way, although its cluster had a leader; \(hostSummary)"
        )
    }

    /// Hosts that return or continue beside a recovered survivor elect no leader, and stop with
    /// their records unchanged. However, if their clocks stood still, they only have to stop.
    func returningHostsGiveWay(_ trial: RecoveryTrial) {
        let members = trial.others.filter { isUnrecoveredMember($0, in: trial) }
        let haveGivenWay = members.allSatisfy { host in
            hosts[host].staysDown && (trial.mayElect || hosts[host].record?.decided == trial.newest)
        }
        guard !haveGivenWay else { return }
        violate(.returningHostsGiveWay, "not all have stopped with their records; \(hostSummary)")
    }

    /// A host that must give way does not begin to lead, unless its clock stood still. This is a
    /// part of `returningHostsGiveWay`.
    func checkLeaderBesideSurvivor(_ host: Int) {
        guard let trial = recoveryTrial, trial.kind != .mistaken,
            isUnrecoveredMember(host, in: trial)
        else { return }
        if waive(.stoppedClocks, if: trial.mayElect) { return }
        violate(.returningHostsGiveWay, "\(hosts[host].node) leads beside the survivor")
    }

    /// Whether the host is one of the members other than the survivor, and still has the identity
    /// that it had before the recovery. A host whose record was corrupted returns with a new
    /// identity, and may join the survivor instead of giving way.
    private func isUnrecoveredMember(_ host: Int, in trial: RecoveryTrial) -> Bool {
        trial.others.contains(host) && trial.newest.state.member(hosts[host].node) != nil
    }
}
