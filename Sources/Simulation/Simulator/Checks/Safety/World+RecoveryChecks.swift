// SPDX-License-Identifier: Apache-2.0

import ElectTypes
import Election
import Paxos
import RecordFormat

// A recovery begins a new cluster, which must stay apart from the old one (R25, recovery).

extension World {
    /// A recovery has a new id, and a higher epoch than the old cluster.
    func recoveriesAreApart(root: Decree, parent: Int) {
        if root.cluster != root.id || histories.contains(where: { $0.newest?.cluster == root.id }) {
            violate(.recoveriesAreApart, "\(root.cluster) names two clusters")
        }
        if let newest = histories[parent].newest, root.epoch <= newest.epoch {
            violate(
                .recoveriesAreApart,
                "epoch \(root.epoch) begins a cluster, the one before is at \(newest.epoch)"
            )
        }
    }

    /// The old cluster never reaches the epochs of a recovery, so fencing tokens stay unique.
    func tokensAreNeverShared(on host: Int) {
        guard hasSeveralClusters, let decree = hosts[host].page.decree else { return }
        let cluster = clusterIndex(of: decree)
        for child in histories where child.parent == cluster {
            guard let root = child.root, decree.epoch >= root.epoch else { continue }
            violate(
                .tokensAreNeverShared,
                "\(hosts[host].node) shows epoch \(decree.epoch) of the cluster that was left, "
                    + "a recovery began with \(root.epoch)"
            )
        }
    }

    /// A host of another cluster gets no vote, no grant and no admission.
    func otherClustersGetNoWord(from host: Int, _ transcript: Effects) {
        guard let stranger = foreignSender.take() else { return }
        for envelope in transcript.messages where envelope.to == stranger {
            switch envelope.message.body {
            case .promise, .accepted, .ack, .canvassReply, .joinAnswer:
                violate(.otherClustersGetNoWord, "\(hosts[host].node) says \(envelope.message)")
            default: break
            }
        }
    }

    /// A host gives way only to the survivor of a later recovery, or to a host that has joined that
    /// survivor. Such a host may have been replaced since, so its messages decide, and not its disk.
    func checkGivingWay(of host: Int, to survivor: NodeID) {
        if let recoveryTrial, now < recoveryTrial.waitsUntil { gaveWayEarly = true }
        let laterClusters = histories.dropFirst(clusterIndex(of: host) + 1)
        guard !laterClusters.contains(where: { $0.senders.contains(survivor) }) else { return }
        violate(.noFalseAlarm, "\(hosts[host].node) gives way to \(survivor)")
    }

    // The outcome of a `RecoveryTrial`.

    /// A mistaken recovery stops no host of a cluster with a leader, even after restarts.
    func mistakesStopNoMajority(_ trial: RecoveryTrial) {
        guard let stopped = trial.others.first(where: { hosts[$0].staysDown }) else { return }
        // An election can finish an old change that leaves the survivor as the only candidate.
        let state = (history.newest ?? trial.newest).state
        let hasCandidate = trial.others.contains { state.member(hosts[$0].node)?.mayLead == true }
        if waive(.onlySurvivor, if: !hasCandidate) { return }
        // R25 waits only `longOutage` for a new leader, and slow disks can delay the election for longer.
        let isLeaderless = !trial.others.contains { hosts[$0].node == history.newest?.leader }
        let hasSlowDisks = plan.syncTime.upperBound > max(plan.lease, plan.longOutage / 20)
        if waive(.slowFailover, if: isLeaderless && hasSlowDisks && !gaveWayEarly) { return }
        violate(
            .mistakesStopNoMajority,
            "\(hosts[stopped].node) gave way, although its cluster had a leader; \(hostSummary)"
        )
    }

    /// Hosts that return or continue beside a recovered survivor elect no leader, and stop with their
    /// records unchanged; if their clocks stood still, they only have to stop.
    func returningHostsGiveWay(_ trial: RecoveryTrial) {
        let haveGivenWay = trial.others.filter { mustGiveWay($0, in: trial) }.allSatisfy { host in
            hosts[host].staysDown && (trial.mayElect || hosts[host].record?.decided == trial.newest)
        }
        guard !haveGivenWay else { return }
        violate(.returningHostsGiveWay, "not all have stopped with their records; \(hostSummary)")
    }

    /// Checks the first half of `returningHostsGiveWay` whenever a host begins to lead.
    func checkLeaderBesideSurvivor(_ host: Int) {
        guard let trial = recoveryTrial, trial.kind != .mistaken, mustGiveWay(host, in: trial)
        else { return }
        if waive(.stoppedClocks, if: trial.mayElect) { return }
        violate(.returningHostsGiveWay, "\(hosts[host].node) leads beside the survivor")
    }

    /// A host whose record has rotted returns with a new identity, and may join the survivor instead.
    private func mustGiveWay(_ host: Int, in trial: RecoveryTrial) -> Bool {
        trial.others.contains(host) && trial.newest.state.member(hosts[host].node) != nil
    }
}
