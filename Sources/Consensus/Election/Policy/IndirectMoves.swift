// SPDX-License-Identifier: Apache-2.0

import JobTypes
import Paxos

/// The back-off for moves to a host that only the other voters can reach.
///
/// No decree may name such a successor (R21, successor), so the leader releases the voters and lets
/// them elect it. That fails if the successor can send but not receive. The leadership then comes
/// back, so the back-off has to outlast epochs.
struct IndirectMoves: Hashable, Sendable {
    private var lastDelay: TimeSpan = .zero
    private var forgottenAt: Instant = .zero

    /// For how long this host must have led before its next indirect move.
    func delay(at now: Instant) -> TimeSpan { now < forgottenAt ? lastDelay : .zero }

    mutating func record(at now: Instant) {
        lastDelay = Backoff(from: .seconds(30), to: .seconds(300)).delay(after: delay(at: now))
        forgottenAt = now + .seconds(1_800)
    }
}

extension Replica {
    /// Whether this host offers to take over a job that is down. The wait after an earlier failure is
    /// no obstacle, because it protects only a job that runs.
    var canRunJob: Bool {
        let lacksUnits: Bool = !job.report.local.hasJob && jobExists
        return learner.decided != nil && !lacksUnits
            && (job.report.isReady || job.report.local.isRecovering)
    }

    /// Whether the node has made that offer in a canvass that is still current.
    func offersToRunJob(_ node: NodeID, at now: Instant) -> Bool {
        peer(node)?.report.offeredToRunAt.map { now - $0 <= settings.contactWindow } ?? false
    }

    /// Whether the host is cut off from this leader, and another voter has passed its offer on.
    func mayTakeIndirectMove(_ host: HostHealth, at now: Instant) -> Bool {
        guard host.isCutOff else { return false }
        let voters: [NodeID] = hosts(hearing: host.id, at: now).filter(electorate.contains)
        return voters.contains { peer($0)?.report.alsoReady.contains(host.id) == true }
    }

    /// Completes an indirect move once the job has ended, unless a successor answers after all.
    mutating func releaseForIndirectMove(at now: Instant) -> Bool {
        guard handover.waiters.contains(.leader), !leader.isHeld, let decided = learner.decided
        else { return false }
        let mayWait = now < confirmationDeadline
        let move = dueMove(by: decided, awaiting: { mayWait && $0.isReportFresh }, at: now)
        guard let move, move.isIndirect else { return false }
        job.indirectMoves.record(at: now)
        release(to: move.successor, at: now)
        publishing.setCeaseReason(.gaveWay)
        // The successor misses the Release, so it needs up to a lease to find the voters free, and
        // then waits for its turn.
        candidate.wait(until: now + settings.lease * 3)
        return true
    }
}
