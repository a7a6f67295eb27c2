// SPDX-License-Identifier: Apache-2.0

import ElectTypes
import Election
import Paxos
import RecordFormat

// A recovery begins a new cluster, which must stay apart from the old one (R25, recovery).

extension World {
    /// A recovery has a new id, and a higher epoch than the old cluster.
    func recoveriesAreApart(_ root: Decree, from parent: Int) {
        if root.cluster != root.id || histories.contains(where: { $0.newest?.cluster == root.id }) {
            violate("recoveriesAreApart", "\(root.cluster) names two clusters")
        }
        if let newest = histories[parent].newest, root.epoch <= newest.epoch {
            violate(
                "recoveriesAreApart",
                "epoch \(root.epoch) begins a cluster, the one before is at \(newest.epoch)"
            )
        }
    }

    /// The old cluster never reaches the epochs of a recovery.
    func tokensAreNeverShared(_ host: Int) {
        guard histories.count > 1, let decree = hosts[host].page.decree else { return }
        let own = cluster(of: decree)
        for other in histories where other.parent == own {
            if let root = other.root, decree.epoch >= root.epoch {
                violate(
                    "tokensAreNeverShared",
                    "\(hosts[host].node) shows epoch \(decree.epoch) of the cluster that was left, "
                        + "a recovery began with \(root.epoch)"
                )
            }
        }
    }

    /// A host of another cluster gets no vote.
    func otherClustersGetNoWord(_ host: Int, _ said: Effects) {
        guard let node = mustRefuse else { return }
        mustRefuse = nil
        for message in said.messages where message.to == node {
            switch message.message.body {
            case .promise, .accepted, .ack, .canvassReply, .joinAnswer:
                violate("otherClustersGetNoWord", "\(hosts[host].node) says \(message.message)")
            default: break
            }
        }
    }

    /// A mistaken recovery stops no host of a cluster with a leader, even after restarts.
    func mistakesStopNoMajority(_ trial: ReturnTrial) {
        guard let host = trial.others.first(where: { hosts[$0].staysDown }) else { return }
        // An election can finish an old change that leaves the survivor as the only candidate.
        let state = (histories[0].newest ?? trial.newest).state
        let hasCandidate = trial.others.contains { state.member(hosts[$0].node)?.mayLead ?? false }
        if waive(.onlySurvivor, if: !hasCandidate) { return }
        // R25 waits only `longOutage` for a new leader, and slow disks can delay the election for longer.
        let isLeaderless = !trial.others.contains { hosts[$0].node == histories[0].newest?.leader }
        let isSlow = plan.sync.upperBound > max(plan.lease, longOutage / 20)
        if waive(.slowFailover, if: isLeaderless && isSlow && !gaveWayEarly) { return }
        violate(
            "mistakesStopNoMajority",
            "\(hosts[host].node) gave way, although its cluster had a leader; " + activities
        )
    }

    /// A host whose record has rotted returns with a new identity, and may join the survivor.
    private func mustGiveWay(_ host: Int, in trial: ReturnTrial) -> Bool {
        trial.others.contains(host) && trial.newest.state.member(hosts[host].node) != nil
    }

    /// Hosts that return or thaw beside a recovered survivor elect no leader, and stop with their
    /// records; if their clocks stood still, they only have to stop.
    func returningHostsGiveWay(_ trial: ReturnTrial) {
        let isGone = trial.others.filter { mustGiveWay($0, in: trial) }.allSatisfy { host in
            hosts[host].staysDown && (trial.mayElect || hosts[host].record?.decided == trial.newest)
        }
        if isGone { return }
        violate("returningHostsGiveWay", "not all have stopped with their records; " + activities)
    }

    /// In every world, a host gives way only to the survivor of a later recovery, or to a host that
    /// has joined it. That host may have been replaced since, so its disk proves nothing.
    func checkGivingWay(of host: Int, to survivor: NodeID) {
        if now < returnTrial?.waitsUntil ?? 0 { gaveWayEarly = true }
        let own = cluster(of: host)
        let isLater = histories.dropFirst(own + 1).contains { $0.senders.contains(survivor) }
        if !isLater { violate("noFalseAlarm", "\(hosts[host].node) gives way to \(survivor)") }
    }

    /// Hosts that have returned beside a survivor elect no leader.
    func checkLeader(_ host: Int) {
        guard let trial = returnTrial, !trial.isMistaken, mustGiveWay(host, in: trial),
            !waive(.stoppedClocks, if: trial.mayElect)
        else { return }
        violate("returningHostsGiveWay", "\(hosts[host].node) leads beside the survivor")
    }
}
