// SPDX-License-Identifier: Apache-2.0

import Paxos

/// The back-off for moves to a host that only the other voters can reach.
///
/// No decree may name such a successor (R21, successor), so the leader releases the voters and lets
/// them elect it. The move is *blind*, because the leader cannot know whether that host is ready. If
/// it is not, the leadership comes back, so the back-off has to outlast epochs.
struct BlindMoves: Hashable, Sendable {
    private var lastDelay: Span = .zero
    private var forgottenAt: Instant = .zero

    /// For how long this host must have led before its next blind move.
    func delay(at now: Instant) -> Span { now < forgottenAt ? lastDelay : .zero }

    mutating func record(at now: Instant) {
        lastDelay = Backoff(from: .seconds(30), to: .seconds(300)).delay(after: delay(at: now))
        forgottenAt = now + .seconds(1_800)
    }
}

extension Replica {
    /// Leaves out the hosts that would keep the leadership although they cannot run the job.
    func mayTakeBlindMove(_ host: HostHealth) -> Bool {
        guard host.isCutOff, let peer = peer(host.id) else { return false }
        let isOlderRelease = peer.liveness.heardAt != nil && !peer.abilities.contains(.blindMoves)
        // If the host's packets still arrive here, this host will follow it and canvass nobody.
        // The leadership could then not come back, so the host must at least have been ready.
        return !isOlderRelease && (!host.isHeard || isReady(host.id))
    }

    /// Completes a blind move once the job has ended, unless a successor answers after all.
    mutating func releaseForBlindMove(at now: Instant) -> Bool {
        guard handover.waiters.contains(.leader), !leader.isHeld, let decided = learner.decided
        else { return false }
        let mayWait = now < confirmationDeadline
        let move = dueMove(by: decided, awaiting: { mayWait && $0.isReportFresh }, at: now)
        guard let move, move.isBlind else { return false }
        blindMoves.record(at: now)
        release(to: move.successor, at: now)
        publishing.setCeaseReason(.gaveWay)
        // The successor misses the Release, so it needs up to a lease to find the voters free, and
        // then waits for its turn.
        candidate.wait(until: now + settings.lease * 3)
        return true
    }
}
