// SPDX-License-Identifier: Apache-2.0

import JobTypes
package import Paxos

// The hints that this host puts into its messages, and what they tell it about disks.

extension Replica {
    var ownHints: HostHints {
        HostHints(
            isReady: job.report.isReady,
            hasJob: job.report.local.hasJob,
            canStore: canStore
        )
    }

    /// For the last Hello of a host that stops. Its peers keep what they know about its units.
    var stoppingHints: HostHints { HostHints(isReady: job.report.isReady) }

    var canvassHints: CanvassHints { CanvassHints(canRunJob: mayStand && canRunJob) }

    func ackHints(alsoHears: [NodeID], at now: Instant) -> AckHints {
        var hints = AckHints(isReady: job.report.isReady, hasJob: job.report.local.hasJob)
        hints.alsoReady = alsoHears.filter { offersToRunJob($0, at: now) }
        hints.isRecovering = job.report.local.isRecovering
        hints.isSuspect = job.misses.isSuspect(at: now)
        hints.canStore = canStore
        return hints
    }

    /// The members that were last reported as unable to store their state, in the order of the decree.
    package var unwritableMembers: [NodeID] {
        var nodes: [NodeID] = canStore ? [] : [me]
        for index in peers.indices where !peers[index].report.canStore {
            nodes.append(peers[index].id)
        }
        if nodes.isEmpty { return [] }
        return (core.recordState.decided?.state.members ?? []).map(\.id).filter(nodes.contains)
    }

    /// Adds the state of the job to a heartbeat. If no member has leader units, the table says
    /// nothing about them, which keeps the heartbeat short.
    func completeHints(of heartbeat: inout Heartbeat) {
        heartbeat.hints.job = job.report.local.state
        guard !jobExists else { return }
        for index in heartbeat.table.indices { heartbeat.table[index].hints.hasJob = nil }
    }
}
