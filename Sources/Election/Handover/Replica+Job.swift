// SPDX-License-Identifier: Apache-2.0

public import Paxos

// The hosts tell each other about the job. Like readiness, that is a hint, and in no decree.
//
//     member ── ack: has units ──▶ leader ── heartbeat: these have units; the state ──▶ all members
//
// A host lacks the job if it has no units for the leader and another host has, or if it has only
// addresses or mounts and another has a service. It is the last choice. A leader that was elected
// without the job hands over once. A difference that arises during its epoch moves nothing, so an
// operator can install or remove a job host by host.

/// A leader unit that some of the possible leaders have, and these do not.
public struct UnitDifference: Hashable, Sendable {
    public let unit: String
    public let missingOn: [NodeID]
}

/// The replica's copy of `LocalJob`, and what follows from its history. `Leader` keeps `isHeld`.
struct OwnJob: Hashable, Sendable {
    var unreadyReason: String?
    var failures = Failures()
    var hasJob: Bool?
    var inventory = OwnInventory()
    /// With the time at which it began. It counts only while this host leads.
    var state: JobState?
    /// In this epoch, this leader stays even if it lacks the job.
    var settledEpoch: UInt64 = 0
    /// In this epoch it has had units or a holder, so it stays if it has no units.
    var hadJobIn: UInt64 = 0
    /// After a restart within the lease, a host that answers until then was there before. The last
    /// run did not hand over to it, perhaps because it got the job only in this epoch.
    var formerHostsUntil = Instant.zero
}

/// The state in the leader's heartbeats.
struct HeardJob: Hashable, Sendable {
    private let sent: JobState
    /// The same on the clock of this host.
    private(set) var state: JobState

    /// The times stay as they are while the leader repeats itself.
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
        case .leader: job.state
        case .follower: heardLeader?.job?.state
        case .unsure: nil
        }
    }

    /// The members that are up and may lead, but lack the job.
    public var membersWithoutJob: [NodeID] {
        guard jobExists else { return [] }
        return possibleLeaders.filter(lacksJob)
    }

    /// Sorted by unit. A host that has units without naming them is left out of the comparison.
    public var unitDifferences: [UnitDifference] {
        guard jobExists else { return [] }
        let hosts = possibleLeaders.map { (id: $0, units: inventory(of: $0)[.units]) }
            .filter { !$0.units.isEmpty || hasJob($0.id) == false }
        if hosts.allSatisfy({ $0.units == hosts[0].units }) { return [] }
        return Set(hosts.flatMap(\.units).map(\.name)).sorted().compactMap { unit in
            let lacking = hosts.filter { !$0.units.contains { $0.name == unit } }.map(\.id)
            return lacking.isEmpty ? nil : UnitDifference(unit: unit, missingOn: lacking)
        }
    }

    /// Whether any member has units for the leader, by its last report.
    public var jobExists: Bool {
        job.hasJob == true
            || peers.indices.contains { peers[$0].hasJob == true && isMember(peers[$0].id) }
    }

    private var possibleLeaders: [NodeID] {
        (learner.decided?.state.members ?? []).filter { $0.isUp && $0.mayLead }.map(\.id)
    }

    func hasJob(_ node: NodeID) -> Bool? { node == me ? job.hasJob : peer(node)?.hasJob }

    /// A host of an older release may have the job, so it does not lack it.
    func lacksJob(_ node: NodeID) -> Bool {
        (hasJob(node) == false && jobExists) || lacksService(node)
    }

    private func lacksService(_ node: NodeID) -> Bool {
        guard inventory(of: node).hasOnlyAddressesOrMounts else { return false }
        return learner.decided?.quorum.voters.contains { inventory(of: $0).hasService } ?? false
    }

    /// Notes a member without a service, so that installing one there does not move the leadership. For a
    /// leader without any units, addresses are still worth a hand-over if they are the whole job.
    mutating func passOverIfWithoutService(_ node: NodeID, in epoch: UInt64) {
        guard inventory(of: node).hasOnlyAddressesOrMounts else { return }
        if job.hasJob == true || lacksService(node) { withPeer(node) { $0.passedOverIn = epoch } }
    }

    /// Whether this host should let a candidate with the job go first.
    var yieldsToJob: Bool {
        lacksJob(me) && possibleLeaders.contains { hasJob($0) == true && !lacksService($0) }
    }

    package func electionFacts(at now: Instant) -> ElectionFacts {
        var facts = ElectionFacts()
        (facts.handsOver, facts.isInTransition) = (handsOver, leader.transition != nil)
        (facts.isOff, facts.isPaused, facts.jobExists) = (!runsJobs, isPaused(at: now), jobExists)
        facts.lacksService = lacksService(me)
        return facts
    }

    mutating func update(_ local: LocalJob, at now: Instant) {
        let (old, wasHeld, wasReady) = (job.state, leader.isHeld, isReady)
        // A leader stays if it has had the job at any time in its epoch, so the old value counts too.
        settleIfJobIsHere()
        leader.hold(local.isHeld)
        (job.unreadyReason, job.hasJob, job.state) = (
            local.unreadyReason, local.hasJob, local.state
        )
        job.failures = local.failures
        job.inventory.update(local)
        job.state?.since = old.flatMap { $0.kind == local.state?.kind ? $0.since : nil } ?? now
        guard leaseEnd(at: now) != nil else { return }
        if job.state != old { leader.scheduleHeartbeat(at: now) }
        // The service is down on such a leader, so its hand-over does not wait for a heartbeat.
        if !isReady || seeksJob, (wasHeld, wasReady) != (leader.isHeld, isReady) {
            maintenance.hurry(at: now)
        }
    }

    mutating func beginJob(at now: Instant) {
        job.state?.since = now
        guard let state = learner.decided?.state else { return }
        let isChosenByOperator =
            state.cause == .transfer && !state.askedBy.isEmpty && state.reason == nil
        if isChosenByOperator { job.settledEpoch = state.epoch }
    }

    private mutating func settleIfJobIsHere() {
        guard let decided = learner.decided, decided.leader == me else { return }
        if job.hasJob == true || job.state?.kind == .running { job.hadJobIn = decided.epoch }
        if job.inventory.lists.hasService { job.settledEpoch = decided.epoch }
    }

    /// Whether this leader was elected without the job, and nothing keeps it.
    var seeksJob: Bool {
        let (kind, epoch) = (job.state?.kind, learner.decided?.epoch)
        guard job.settledEpoch != epoch else { return false }
        // Addresses and mounts must stop before the hand-over, which must continue meanwhile.
        if lacksService(me) { return kind == .absent || kind == .stopping }
        return kind == .absent && job.hadJobIn != epoch
    }
}

extension [UnitDifference] {
    func count(missingOn node: NodeID) -> Int { count { $0.missingOn.contains(node) } }
}
