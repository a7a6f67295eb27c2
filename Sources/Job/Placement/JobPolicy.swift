// SPDX-License-Identifier: Apache-2.0

public import Election
public import Paxos

/// The job as the replica sees it: `Placement` answers its questions, with the help of what this
/// host remembers about earlier leaders.
public struct JobPolicy: LeaderPolicy {
    /// The daemon saves this across its restarts. Its epoch is 0 before the first decree.
    package private(set) var memory = JobMemory()
    private var priorityWait = PriorityWait()

    public init() {}

    public static func ranking(of reports: Reports) -> any HostRanking { Placement(reports) }

    public mutating func start(from saved: String, keepsLease: Bool, with reports: Reports) {
        guard let state = reports.decree?.state else { return }
        let restored = JobMemory(
            text: saved,
            epoch: state.epoch,
            leader: state.leader,
            members: state.members.map(\.id),
            at: reports.now
        )
        if let restored { memory = restored }
        update(with: reports, keepsJob: keepsLease)
    }

    public mutating func update(with reports: Reports) { update(with: reports, keepsJob: false) }

    private mutating func update(with reports: Reports, keepsJob: Bool) {
        guard let state = reports.decree?.state else { return }
        let placement = Placement(reports)
        if state.epoch != memory.epoch {
            priorityWait = PriorityWait()
            memory.begin(
                epoch: state.epoch,
                leader: state.leader,
                origin: JobMemory.Origin(of: state),
                keepsJob: keepsJob,
                in: placement,
                at: reports.now
            )
        }
        memory.update(placement)
    }

    public mutating func observe(_ state: JobState, on leader: NodeID, at now: Instant) {
        memory.observe(state, on: leader, at: now)
    }

    public func considersMove(_ own: LocalJob, _ settings: Settings) -> Bool {
        memory.awaitsReports || priorityWait.isWaiting || leaderReport(own, settings).mayMove
    }

    public mutating func move(
        to candidates: [NodeID],
        with reports: Reports,
        ledFor: Span,
        hasAborted: Bool
    ) -> Move? {
        guard let settings = reports.decree?.state.settings else { return nil }
        // The first word about a host's units may come in an ack, which causes no `update`.
        if memory.awaitsReports { update(with: reports) }
        let now = reports.now
        var leader = leaderReport(reports.own, settings)
        leader.stateAge = now - (reports.own.state?.since ?? now)
        leader.ledFor = ledFor
        leader.returnedAgo = memory.returnedAt.map { now - $0 }
        leader.hasAborted = hasAborted
        let move = Placement(reports).move(from: leader, among: candidates)
        return priorityWait.delays(move, for: reports.own.state?.runs ?? [], at: now) ? nil : move
    }

    private func leaderReport(_ own: LocalJob, _ settings: Settings) -> LeaderReport {
        var leader = LeaderReport()
        leader.job = own
        leader.memory = memory
        leader.lease = settings.lease
        leader.preemptAfter = settings.preemptAfter
        return leader
    }
}

extension Replica where Policy == JobPolicy {
    /// This host's view of where the job is installed. Without a job there is nothing to compare.
    package var placement: Placement { jobExists ? Placement(reports()) : Placement() }

    /// What will become of the job; nil unless it has failed.
    package func outlook(at now: Instant) -> JobState.Outlook? {
        guard let job = jobState(at: now), job.kind == .failed,
            let leader = answer(at: now).decree?.leader
        else { return nil }
        return Placement(me: leader, hosts: reports().hosts, jobExists: jobExists)
            .outlook(of: job, isPaused: isPaused(at: now))
    }
}
