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
}
