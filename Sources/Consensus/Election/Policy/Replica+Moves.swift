// SPDX-License-Identifier: Apache-2.0

import JobTypes
import Paxos

// A move is a hand-over without a command. The leader asks its policy again at each heartbeat while
// the job stops, and chooses the successor only when the job has ended.

/// A move for which the job has been told to stop.
struct PendingMove: Hashable, Sendable {
    let move: Move
    /// Set while the leader waits for a successor that is silent, or has not confirmed the newest
    /// decree.
    let deadline: Instant?
}

extension Replica {
    /// Hands over if the `LeaderPolicy` finds a better host.
    mutating func moveIfDue(
        _ state: inout ClusterState,
        after decided: Decree,
        at now: Instant
    ) -> Bool {
        guard let move = dueMove(by: decided, at: now) else {
            awaitSuccessorOrStay(by: decided, at: now)
            return false
        }
        // An indirect move has no decree, so `releaseForIndirectMove` completes it.
        guard !move.isIndirect, !leader.isHeld, !awaitsAcksAfterMiss(by: decided, at: now) else {
            endJob(for: move, deadline: nil, at: now)
            return false
        }
        if awaitsBetterHost(than: move, by: decided, at: now) {
            let end = maintenance.pendingMove?.deadline ?? now + settings.lease
            endJob(for: move, deadline: end, at: now)
            maintenance.scheduleCheck(by: confirmationDeadline)
            return false
        }
        stopWaitingForMove()
        withPeer(move.successor) { $0.report.nominated() }
        if let index = state.index(of: move.successor) { state.members[index].isUp = true }
        state.leader = move.successor
        state.epoch += 1
        state.cause = .transfer
        state.initiator = .policy(reason: move.reason.text)
        return true
    }

    /// Until when a hand-over waits for a better host to confirm the newest decree.
    var confirmationDeadline: Instant { maintenance.decidedAt + settings.commandTimeout }

    /// A leader that has failed does not wait, because its service is already down.
    private mutating func awaitsBetterHost(than move: Move, by decided: Decree, at now: Instant)
        -> Bool
    {
        let isPlanned = job.report.isReady || move.reason == .shutdown
        guard isPlanned, now < confirmationDeadline else { return false }
        let best = dueMove(by: decided, awaiting: \.isReportFresh, at: now) ?? move
        return best.successor != move.successor
    }

    /// Begins the move of a sick leader in this step, so that the job does not start here once more.
    mutating func giveWay(at now: Instant) {
        maintenance.scheduleCheck(at: now)
        guard phase == .holdingBallot, !handsOver, let decided = learner.decided,
            let move = dueMove(by: decided, awaiting: \.isHeard, at: now),
            move.reason == .missedRenewals
        else { return }
        // A decree that is under way needs one more round trip.
        let roundTrip = min(now - renewedAt, settings.lease)
        endJob(for: move, deadline: now + settings.lease + roundTrip, at: now)
    }

    /// Begins the move of an unready leader early, if that interrupts nothing. A program in a crash
    /// loop could otherwise make this host ready again just before each confirmation of a decree.
    mutating func beginMoveIfIdle() {
        if !job.report.isReady, job.report.local.isIdle { handover.endHolds(for: .leader) }
    }

    /// Called when a move is aborted because the job did not stop.
    mutating func backOffMove(at now: Instant) {
        maintenance.backOffHandover(at: now)
        policy.moveFailed(.jobDidNotStop, at: now)
    }

    /// Whether changes of labels must wait, because each would leave the successor a decree behind.
    /// Any other command may be meant to change the move, so it is not delayed.
    func holdsLabelsBack(at now: Instant) -> Bool {
        guard let end = maintenance.pendingMove?.deadline else { return false }
        return now < end && handover.waiters.contains(.leader)
            && queue.waiting.allSatisfy(\.ask.command.changesOnlyLabels)
    }

    /// Lets the job start here again if the wait for a successor has run out.
    mutating func abandonOverdueMove(at now: Instant) {
        guard let end = maintenance.pendingMove?.deadline, end <= now else { return }
        stopGivingWay()
        stopWaitingForMove()
    }

    /// Called when no host can take over right now. If the job has been told to stop, a successor
    /// that is only slow gets one lease. Otherwise a job that makes a decree whenever it stops could
    /// keep its successor a decree behind, and restart forever.
    private mutating func awaitSuccessorOrStay(by decided: Decree, at now: Instant) {
        guard handover.waiters.contains(.leader), let pending = maintenance.pendingMove else {
            return stopWaitingForMove()
        }
        guard let move = dueMove(by: decided, awaiting: \.isHeard, at: now) else {
            if let failure = failure(of: pending.move, by: decided, at: now) {
                policy.moveFailed(failure, at: now)
                stopGivingWay()
            }
            return stopWaitingForMove()
        }
        let end = pending.deadline ?? now + settings.lease
        if now < end { return endJob(for: move, deadline: end, at: now) }
        policy.moveFailed(.successorDidNotAnswer(move), at: now)
        abandonOverdueMove(at: now)
    }

    /// Why a move is no longer due, if its successor is the cause. A standby may depend on the
    /// running job, and so fail again at each attempt.
    private func failure(of move: Move, by decided: Decree, at now: Instant) -> Move.Failure? {
        guard let member = decided.state.member(move.successor) else { return nil }
        if !member.isUp || !isHeard(member.id, at: now) { return .successorWentDown(move) }
        return peer(member.id)?.report.isReady == false ? .successorBecameUnready(move) : nil
    }

    private mutating func endJob(for move: Move, deadline: Instant?, at now: Instant) {
        // The job may take minutes to stop, and the reason must last until it has.
        if move.reason == .missedRenewals { job.misses.keepGivingWay(settings, at: now) }
        handover.endHolds(for: .leader)
        maintenance.pendingMove = PendingMove(move: move, deadline: deadline)
    }

    private mutating func stopWaitingForMove() {
        handover.withdraw(.leader)
        maintenance.pendingMove = nil
    }
}
