// SPDX-License-Identifier: Apache-2.0

import ElectTypes
import Election
import Paxos
import RecordFormat

// A recovery begins a new cluster, which must stay apart from the old one (R25, recovery).

extension World {
    /// A recovered cluster has a new id, and begins with a higher epoch than the old cluster has
    /// reached.
    func recoveriesAreApart(root: Decree, parent: Int) {
        let isIDTaken = histories.contains { $0.newest?.cluster == root.id }
        if root.cluster != root.id || isIDTaken {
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

    /// A host of another cluster gets "no word": no promise, vote or grant, and no answer to its
    /// canvass or its request to join.
    func checkOtherClustersGetNoReply(from host: Int, _ transcript: Effects) {
        guard let stranger = foreignSender.take() else { return }
        for envelope in transcript.messages where envelope.to == stranger {
            switch envelope.message.body {
            case .promise, .accepted, .ack, .canvassReply, .joinAnswer:
                violate(.otherClustersGetNoWord, "\(hosts[host].node) says \(envelope.message)")
            default: break
            }
        }
    }

    /// A host gives way, which means that it stops, only to a node of a later cluster: the survivor
    /// of a recovery, or a host that has joined it. That node may have been replaced since, so the
    /// check asks in which cluster it has sent messages, and not what its disk holds now.
    func checkGivingWay(of host: Int, to survivor: NodeID) {
        // The trial excuses slow disks only if each host has waited for a new leader.
        if let recoveryTrial, now < recoveryTrial.waitsUntil { gaveWayEarly = true }
        let laterClusters = histories.dropFirst(clusterIndex(of: host) + 1)
        guard !laterClusters.contains(where: { $0.senders.contains(survivor) }) else { return }
        violate(.noFalseAlarm, "\(hosts[host].node) gives way to \(survivor)")
    }
}
