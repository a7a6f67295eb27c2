// SPDX-License-Identifier: Apache-2.0

package import ElectTypes
package import Paxos

/// A hand-over that a leader makes without a command.
package struct Move: Hashable, Sendable {
    package let successor: NodeID
    /// The reason as `electctl history` shows it.
    package let reason: String
}

/// What a leader knows about itself, beyond its `HostReport`.
package struct LeaderReport: Sendable {
    package var job = LocalJob()
    package var memory = JobMemory()
    /// For how long the job has been in its present state.
    package var stateAge = Span.zero
    /// For how long it has held its lease.
    package var ledFor = Span.zero
    /// The time since `JobMemory.returnedAt`.
    package var returnedAgo: Span?
    /// Whether it has had to abort a move in this epoch, because the job did not stop.
    package var hasAborted = false
    package var lease = Span.zero
    package var preemptAfter: Span?

    package init() {}

    /// Whether any rule for a move could apply. If not, the leader can skip comparing the hosts.
    package var mayMove: Bool {
        job.unreadyReason != nil || job.state?.kind == .absent || preemptAfter != nil
            || memory.wasElectedWithoutJob || !memory.lostUnits.isEmpty
    }
}

extension Placement {
    /// An unready leader prefers a successor that has not led within this time.
    private static var rotationMemory: Span { .seconds(600) }
    /// How long a leader that took over from an unready host waits before it hands over to a host
    /// that is still recovering. This limits the rate of moves if the job fails everywhere.
    private static var recoveringSuccessorDelay: Span { .seconds(15) }
    /// How long a leader without units waits for an installation or removal to reach all hosts.
    package static var installationGrace: Span { .seconds(10) }
    /// How long a host must have been ready before the job moves there for a unit that the leader
    /// lacks. The move interrupts the rest of the job, so the host should be stable.
    private static var lostUnitDelay: Span { .seconds(2) }
    /// If the job has moved for a lost unit, and that host then became unready, a job that still
    /// serves clients is not interrupted for another attempt within this time.
    private static var lostUnitRetryInterval: Span { .seconds(600) }

    /// Returns nil if this leader should stay. The rules are the rows of the table in electd(7).
    ///
    /// - Parameter candidates: The hosts that could take over now, in the order of succession.
    package func move(from leader: LeaderReport, among candidates: [NodeID]) -> Move? {
        let heard = candidates.map { self[$0] }.filter { $0.readyFor != nil }
        if let host = hostWithJob(among: heard, leader) {
            return Move(successor: host.id, reason: MoveReason.noJob.text())
        }
        if let why = leader.job.unreadyReason {
            let reason = MoveReason.unready.text(detail: why)
            return healthierHost(among: heard, leader).map {
                Move(successor: $0.id, reason: reason)
            }
        }
        // After an aborted move, a lost unit or a priority does not justify interrupting the job
        // again in this epoch.
        guard !leader.hasAborted else { return nil }
        let ready = preferringJob(heard.filter(\.isReady))
        if let host = hostWithLostUnit(among: ready, leader) {
            return Move(successor: host.id, reason: MoveReason.lostUnit.text())
        }
        return preferredHost(among: ready, leader).map {
            Move(successor: $0.id, reason: MoveReason.priority.text())
        }
    }

    // The four rules.

    private func hostWithJob(among hosts: [HostReport], _ leader: LeaderReport) -> HostReport? {
        let hasUnits = self[me].hasJob == true
        let state = leader.job.state?.kind
        // A leader with only addresses or mounts is `stopping` once the hand-over has begun. The
        // rule must still apply then, so that the hand-over continues.
        guard state == .absent || (hasUnits && state == .stopping) else { return nil }
        let runsNothing = !hasUnits && leader.job.isIdle
        let isOverdue = runsNothing && leader.stateAge >= Self.installationGrace
        guard leader.memory.wasElectedWithoutJob || isOverdue, leader.memory.origin != .transfer
        else { return nil }
        return hosts.filter { offersJob($0) && isRetryDue($0, leader) }.min { rank($0) < rank($1) }
    }

    private func healthierHost(among hosts: [HostReport], _ leader: LeaderReport) -> HostReport? {
        var better = preferringJob(hosts.filter(\.isReady))
        // If no part of the job runs here, even a host that is still recovering is better, as long
        // as such moves are not too frequent.
        let isTooSoon =
            leader.memory.origin == .unreadyLeader && leader.ledFor < Self.recoveringSuccessorDelay
        if better.isEmpty, leader.job.isIdle, !isTooSoon {
            better = preferringJob(hosts.filter(\.isRecovering))
        }
        if better.isEmpty { better = hosts.filter { isLessBroken($0, than: self[me]) } }
        // Prefer the host that led longest ago. Some failures show only on a leader, and two hosts
        // with such a failure must not take turns forever.
        return better.filter { isRetryDue($0, leader) }.min {
            timeSinceLeading(of: $0) > timeSinceLeading(of: $1)
        }
    }

    private func hostWithLostUnit(among hosts: [HostReport], _ leader: LeaderReport) -> HostReport?
    {
        // A move would start a job that an operator has stopped.
        guard let state = leader.job.state?.kind, state != .stopped, state != .unknown else {
            return nil
        }
        let hasFailedReturn =
            leader.memory.origin == .unreadyLeader
            && leader.returnedAgo.map { $0 < Self.lostUnitRetryInterval } == true
        return hosts.first { host in
            // Without its service or its virtual IP, the job has no clients to protect.
            let servesClients = self[me].hasService && (self[me].hasAddress || !host.hasAddress)
            return host.restores(leader.memory.lostUnits, missingOn: self[me])
                && isSteady(host, for: Self.lostUnitDelay, leader)
                && !(hasFailedReturn && servesClients)
        }
    }

    private func preferredHost(among ready: [HostReport], _ leader: LeaderReport) -> HostReport? {
        guard let delay = leader.preemptAfter else { return nil }
        let job = self[me].units + leader.memory.lostUnits
        return ready.first { host in
            outranksLeader(host) && isSteady(host, for: delay, leader)
                && !hosts.contains { $0.mayLead && $0.restores(job, missingOn: host) }
        }
    }

    /// Keeps the hosts that have the job. If neither they nor the leader have it, keeps them all.
    private func preferringJob(_ hosts: [HostReport]) -> [HostReport] {
        let withJob = hosts.filter { !lacksJob($0) }
        return withJob.isEmpty && lacksJob(self[me]) ? hosts : withJob
    }

    private func outranksLeader(_ host: HostReport) -> Bool {
        guard host.priority > self[me].priority else { return false }
        // Avoid a host of release 0.2.0 if it would hand over again, to a host that has a still
        // higher priority but lacks the job.
        return host.hasJob != nil
            || !hosts.contains { $0.mayLead && $0.priority > host.priority && lacksJob($0) }
    }

    private func timeSinceLeading(of host: HostReport) -> Span {
        min(host.ledAgo ?? Self.rotationMemory, Self.rotationMemory)
    }

    // If a chosen successor never became the leader, the other voters may be unable to reach it.
    // Each such failure doubles the wait before it is chosen again.

    /// The back-off while the job is down, which is short: 0, 1, 3, 7 and then 15 leases.
    private func isRetryDue(_ host: HostReport, _ leader: LeaderReport) -> Bool {
        let backoff = Backoff(from: leader.lease, to: leader.lease * 16)
        return leader.ledFor >= backoff.delay(doublings: host.failedHandovers) - backoff.first
    }

    /// The back-off while the job runs. Each attempt interrupts the job, so it may become long.
    private func isSteady(_ host: HostReport, for delay: Span, _ leader: LeaderReport) -> Bool {
        let wait = Backoff(from: delay, to: delay * 1024).delay(doublings: host.failedHandovers)
        return min(host.readyFor ?? .zero, leader.ledFor) >= wait
    }
}
