// SPDX-License-Identifier: Apache-2.0

public import Paxos

// The replica gathers what the hosts report, and `Placement` decides what that means for the choice
// of a leader.

extension Replica {
    /// Collects what is known about each voter, for choosing a leader. `withObservers` is for
    /// commands, which can promote an observer and make it the leader in one decree.
    func placement(withObservers: Bool = false) -> Placement {
        let members = (learner.decided?.state.members ?? []).filter {
            withObservers || $0.role.votes
        }
        return Placement(me: me, hosts: members.map { report(of: $0) }, jobExists: jobExists)
    }

    private func report(of member: Member) -> HostReport {
        var host = HostReport(id: member.id)
        host.isUp = member.isUp
        host.isEligible = member.role == .voter && member.priority > 0
        host.isDrained = member.isDrained
        host.priority = Int(member.priority)
        if member.id == me {
            host.read(job.inventory.lists)
            host.isReady = isReady
            host.failures = job.local.failures
            host.hasJob = job.local.hasJob
        } else if let index = index(of: member.id) {
            // Observers send no updates, so their lists may be outdated.
            if member.role.votes { host.read(peers[index].inventory.lists) }
            peers[index].describe(in: &host, at: lastStep)
        }
        return host
    }

    /// The job history that the daemon should save across a restart; nil before the first decree.
    package var jobMemory: JobMemory? { learner.decided == nil ? nil : job.memory }

    mutating func restoreJobMemory(from recovered: Recovered) {
        guard let state = learner.decided?.state else { return }
        let saved = JobMemory(
            text: recovered.jobMemory,
            epoch: state.epoch,
            leader: state.leader,
            members: state.members.map(\.id),
            at: lastStep
        )
        if let saved { job.memory = saved }
        updateJobMemory(keepsJob: recovered.inherited != nil)
    }

    /// Brings `job.memory` up to date after a new decree, or a new report about a host's job.
    mutating func updateJobMemory(keepsJob: Bool = false) {
        guard let state = learner.decided?.state else { return }
        let placement = placement()
        if state.epoch != job.memory.epoch {
            var origin = JobMemory.Origin.failover
            if state.cause == .transfer {
                let isCommand = state.initiator.memberName != nil
                origin = isCommand ? .transfer : .init(reason: state.reason)
            }
            job.memory.begin(
                epoch: state.epoch,
                leader: state.leader,
                origin: origin,
                keepsJob: keepsJob,
                in: placement,
                at: lastStep
            )
        }
        job.memory.update(placement)
    }

    /// The hand-over that this leader should make now, if any.
    func dueMove(by decided: Decree, at now: Instant) -> Move? {
        guard pauseEnd(at: now) == nil, maintenance.handoverRetryAt ?? now <= now else {
            return nil
        }
        var report = LeaderReport()
        report.job = job.local
        report.memory = job.memory
        report.stateAge = now - (job.local.state?.since ?? now)
        report.ledFor = now - maintenance.since
        report.returnedAgo = job.memory.returnedAt.map { now - $0 }
        report.hasAborted = maintenance.handoverRetryAt != nil
        report.lease = settings.lease
        report.preemptAfter = settings.preemptAfter
        guard report.mayMove else { return nil }
        let placement = placement()
        let onProbation = decided.state.members.filter {
            $0.mayLead && !$0.isUp && !shouldMarkUp($0.id, at: now)
        }
        let successors = Succession.successors(of: decided, placement.handicap)
        let candidates = (successors + onProbation.map(\.id)).filter { node in
            peer(node).map { health(of: $0, by: decided, at: now).canTakeOver(settings) } ?? false
        }
        return placement.move(from: report, among: candidates)
    }

    /// The members that are up and may lead, but lack the job.
    public var membersWithoutJob: [NodeID] { jobExists ? placement().membersWithoutJob : [] }

    public var unitDifferences: [UnitDifference] { jobExists ? placement().unitDifferences : [] }

    package var missingVirtualIP: String? { jobExists ? placement().missingVirtualIP : nil }

    package var missingService: String? { jobExists ? placement().missingService : nil }

    package func electionFacts(at now: Instant) -> ElectionFacts {
        var facts = ElectionFacts()
        facts.handsOver = handsOver
        facts.isInTransition = leader.transition != nil
        facts.isOff = !runsJobs
        facts.isPaused = isPaused(at: now)
        facts.jobExists = jobExists
        facts.lacksService = job.local.hasJob == true && placement().lacksServiceHere
        return facts
    }
}
