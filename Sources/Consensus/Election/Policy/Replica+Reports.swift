// SPDX-License-Identifier: Apache-2.0

import Paxos

// The hosts tell each other where the job is installed and how it is doing, so that a host that can
// run it becomes the leader. Like readiness, this is only a hint and is not part of any decree.
//
//     member ── ack: has units ──▶ leader ── heartbeat: these have units; the state ──▶ all members

/// What the daemon last reported about this host's job, and what the replica remembers of earlier
/// reports.
struct OwnJob: Hashable, Sendable {
    /// The last report, with `state.since` filled in by the replica.
    var local = LocalJob()
    var inventory = OwnInventory()
    var memory = JobMemory()
}

/// The state of the leader's job, as a follower knows it from heartbeats.
struct HeardJob: Hashable, Sendable {
    private let sent: JobState
    /// `sent`, with its times converted to this host's clock.
    private(set) var state: JobState

    /// Returns nil if the heartbeat has no job state. The times are converted only when they
    /// change, so that they do not jitter with the delay of each heartbeat.
    init?(_ heartbeat: Heartbeat, after last: HeardJob?, at now: Instant) {
        guard let job = heartbeat.job else { return nil }
        sent = job
        state = job
        if let last, last.sent.since == job.since, last.sent.movesAt == job.movesAt {
            state.since = last.state.since
            state.movesAt = last.state.movesAt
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

    mutating func update(_ local: LocalJob, at now: Instant) {
        let old = job.local
        leader.hold(local.isHeld)
        job.local = local
        job.local.state?.since =
            old.state.flatMap { $0.kind == local.state?.kind ? $0.since : nil } ?? now
        job.inventory.update(local)
        if jobExists || old.hasJob == true { updateJobMemory() }
        guard leaseEnd(at: now) != nil else { return }
        if job.local.state != old.state { leader.scheduleHeartbeat(at: now) }
        // While the leader is unready or is stopping its job to hand over, the service is down. So
        // check for a hand-over now instead of at the next heartbeat.
        let isDown = !isReady || handover.waiters.contains(.leader)
        let before = (old.isHeld, old.unreadyReason == nil, old.isIdle, old.fault)
        if isDown, before != (local.isHeld, isReady, local.isIdle, local.fault) {
            maintenance.scheduleCheck(at: now)
        }
    }
}
