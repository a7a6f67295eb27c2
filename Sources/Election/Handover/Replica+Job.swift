// SPDX-License-Identifier: Apache-2.0

import Paxos

// The hosts tell each other where the job is installed and how it is doing, so that a host that can
// run it becomes the leader. Like readiness, this is only a hint and is not part of any decree.
//
//     member ── ack: has units ──▶ leader ── heartbeat: these have units; the state ──▶ all members

/// What the shell has last reported about this host's job in a `LocalJob`, and what the replica
/// remembers of earlier reports.
struct OwnJob: Hashable, Sendable {
    /// The last report. The replica adds since when the job has been in its state.
    var local = LocalJob()
    var inventory = OwnInventory()
    /// The epoch in which this leader does not hand over for lack of the job, because an operator
    /// chose it or because it has had a service in that epoch.
    var settledEpoch: UInt64 = 0
    /// The last epoch in which this leader had units or a running job. Losing them in the same
    /// epoch causes no hand-over.
    var hadJobIn: UInt64 = 0
    /// The end of the first lease after a restart in which this host kept its leadership. Hosts
    /// that answer before then get no hand-over merely for having the job. The previous run
    /// presumably knew them and stayed, perhaps because they got the job only in this epoch.
    var formerHostsUntil = Instant.zero
}

/// The state of the leader's job, as a follower knows it from heartbeats.
struct HeardJob: Hashable, Sendable {
    private let sent: JobState
    /// `sent`, with its times converted to this host's clock.
    private(set) var state: JobState

    /// Returns nil if the heartbeat has no job state. The times are converted only when the state
    /// changes, so that they do not jitter with the delay of each heartbeat.
    init?(_ heartbeat: Heartbeat, after last: HeardJob?, at now: Instant) {
        guard let job = heartbeat.job else { return nil }
        (sent, state) = (job, job)
        if let last, last.sent == job {
            state = last.state
        } else {
            state.since = now - (heartbeat.sentAt - job.since)
            state.movesAt = job.movesAt.map { now + ($0 - heartbeat.sentAt) }
        }
    }
}

extension Replica {
    /// The state of the job; nil without a leader, or with a leader of an older release.
    public func jobState(at now: Instant) -> JobState? {
        switch answer(at: now).standing {
        case .leader: job.local.state
        case .follower: heardLeader?.job?.state
        case .unsure: nil
        }
    }

    /// Whether any member has units for the leader, by its last report.
    public var jobExists: Bool {
        job.local.hasJob == true
            || peers.indices.contains { peers[$0].hasJob == true && isMember(peers[$0].id) }
    }

    func hasJob(_ node: NodeID) -> Bool? { node == me ? job.local.hasJob : peer(node)?.hasJob }

    /// Remembers that a member had only addresses or mounts in this epoch, so that installing a
    /// service there later does not move the leadership. The exception is a leader without any
    /// units in a cluster without a service: the addresses or mounts are then the whole job, and
    /// worth a hand-over.
    mutating func passOverIfWithoutService(_ node: NodeID, in epoch: UInt64) {
        guard jobExists else { return }
        let placement = placement()
        guard placement[node].hasOnlyAddressesOrMounts else { return }
        if job.local.hasJob == true || placement.lacksService(placement[node]) {
            withPeer(node) { $0.passedOverIn = epoch }
        }
    }

    mutating func update(_ local: LocalJob, at now: Instant) {
        let (old, wasHeld, wasReady) = (job.local.state, leader.isHeld, isReady)
        // A leader stays if it has had the job at any time in its epoch, so the old value counts
        // too.
        settleIfJobIsHere()
        leader.hold(local.isHeld)
        job.local = local
        job.inventory.update(local)
        job.local.state?.since =
            old.flatMap { $0.kind == local.state?.kind ? $0.since : nil } ?? now
        guard leaseEnd(at: now) != nil else { return }
        if job.local.state != old { leader.scheduleHeartbeat(at: now) }
        // The service is down on such a leader, so its hand-over does not wait for a heartbeat.
        if !isReady || seeksJob, (wasHeld, wasReady) != (leader.isHeld, isReady) {
            maintenance.hurry(at: now)
        }
    }

    mutating func beginJob(at now: Instant) {
        job.local.state?.since = now
        guard let state = learner.decided?.state else { return }
        let isChosenByOperator =
            state.cause == .transfer && !state.askedBy.isEmpty && state.reason == nil
        if isChosenByOperator { job.settledEpoch = state.epoch }
    }

    private mutating func settleIfJobIsHere() {
        guard let decided = learner.decided, decided.leader == me else { return }
        if job.local.hasJob == true || job.local.state?.kind == .running {
            job.hadJobIn = decided.epoch
        }
        if placement()[me].hasService { job.settledEpoch = decided.epoch }
    }

    /// Whether this leader should hand over to a host that has the job, because it was elected
    /// without it. `OwnJob.settledEpoch` and `OwnJob.hadJobIn` record the reasons to stay.
    var seeksJob: Bool {
        let (kind, epoch) = (job.local.state?.kind, learner.decided?.epoch)
        guard job.settledEpoch != epoch else { return false }
        // Addresses and mounts must stop before the hand-over, which must continue meanwhile.
        if jobExists, placement().lacksServiceHere { return kind == .absent || kind == .stopping }
        return kind == .absent && job.hadJobIn != epoch
    }
}
