// SPDX-License-Identifier: Apache-2.0

public import Paxos

// The hosts tell each other where the job is installed and how it is doing, so that a host that can
// run it becomes the leader. Like readiness, this is only a hint and is not part of any decree.
//
//     member ── ack: has units ──▶ leader ── heartbeat: these have units; the state ──▶ all members
//
// A host *lacks the job* if it has no leader units while another host has some, or if it has only
// addresses or mounts while another has a service. Such a host is the last choice as the leader,
// and hands over if it was elected nevertheless. However, a difference that arises only during a
// leader's epoch causes no hand-over, so that an operator can install or remove a job host by host.

/// A leader unit that is installed on some of the possible leaders, but not on those in
/// `missingOn`.
public struct UnitDifference: Hashable, Sendable {
    public let unit: String
    public let missingOn: [NodeID]
}

/// What the shell has last reported about this host's job in a `LocalJob`, and what the replica
/// remembers of earlier reports. `isHeld` is kept in `Leader` instead.
struct OwnJob: Hashable, Sendable {
    var unreadyReason: String?
    var failures = Failures()
    var hasJob: Bool?
    var inventory = OwnInventory()
    /// The state of the job, and since when it has been in that state. It is meaningful only while
    /// this host leads.
    var state: JobState?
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

    /// The leader units that some possible leaders are missing, sorted by name. A host that may
    /// have units but has not sent their names is left out of the comparison.
    public var unitDifferences: [UnitDifference] {
        guard jobExists else { return [] }
        // A drained host counts too, because that is when its packages are usually upgraded.
        let hosts = (learner.decided?.state.members ?? [])
            .filter { $0.isUp && $0.role == .voter && $0.priority > 0 }
            .map { (id: $0.id, units: inventory(of: $0.id)[.units]) }
            .filter { !$0.units.isEmpty || hasJob($0.id) == false }
        if hosts.allSatisfy({ $0.units == hosts[0].units }) { return [] }
        let names = Set(hosts.flatMap(\.units).map(\.name)).filter { !$0.hasSuffix(".target") }
        return names.sorted().compactMap { unit in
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

    /// Whether the node is known to lack the job, as defined at the top of this file. A host of an
    /// older release reports nothing, and is assumed to have it.
    func lacksJob(_ node: NodeID) -> Bool {
        (hasJob(node) == false && jobExists) || lacksService(node)
    }

    private func lacksService(_ node: NodeID) -> Bool {
        guard inventory(of: node).hasOnlyAddressesOrMounts else { return false }
        let voters = learner.decided?.quorum.voters ?? []
        return voters.contains { inventory(of: $0).hasService } && allLeadersCompareUnits
    }

    /// To release 0.3.0, an address alone is the job. If hosts disagreed about who has the job, they
    /// could pass the leadership around forever, so all use that definition while one of them does.
    private var allLeadersCompareUnits: Bool {
        possibleLeaders.allSatisfy {
            peer($0)?.versions == nil || abilities(of: $0).contains(.inventories)
        }
    }

    /// Remembers that a member had only addresses or mounts in this epoch, so that installing a
    /// service there later does not move the leadership. The exception is a leader without any
    /// units in a cluster without a service: the addresses or mounts are then the whole job, and
    /// worth a hand-over.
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
        // A leader stays if it has had the job at any time in its epoch, so the old value counts
        // too.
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

    /// Whether this leader should hand over to a host that has the job, because it was elected
    /// without it. `OwnJob.settledEpoch` and `OwnJob.hadJobIn` record the reasons to stay.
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
