// SPDX-License-Identifier: Apache-2.0

package import ElectTypes
package import Paxos

/// A hand-over that a leader makes without a command.
package struct Move: Hashable, Sendable {
    package let successor: NodeID
    /// The words for the history.
    package let reason: String
}

/// What a leader knows about itself, beyond its `HostReport`.
package struct LeaderReport: Sendable {
    package var job = LocalJob()
    /// Whether it was elected without the job, and has no reason to stay.
    package var seeksJob = false
    /// For how long it has held its lease.
    package var ledFor = Span.zero
    /// Whether it has had to abort a move in this epoch, because the job did not stop.
    package var hasAborted = false
    package var lease = Span.zero
    package var preemptAfter: Span?

    package init() {}
}

extension Placement {
    /// An unready leader prefers a successor that has not led within this time.
    private static var rotationMemory: Span { .seconds(600) }

    /// Returns nil if this leader should stay.
    ///
    /// - Parameter candidates: The hosts that could take over now, in the order of succession.
    package func move(from leader: LeaderReport, among candidates: [NodeID]) -> Move? {
        let heard = candidates.map { self[$0] }.filter { $0.readyFor != nil }
        let due = heard.filter { isRetryDue($0, leader) }
        if leader.seeksJob, let host = hostWithJob(among: due) {
            return Move(successor: host.id, reason: "no job")
        }
        if let why = leader.job.unreadyReason {
            let reason = why.isEmpty ? "unready" : "unready: \(why)"
            return healthierHost(among: heard, leader).map {
                Move(successor: $0.id, reason: reason)
            }
        }
        // A priority alone is not worth interrupting the job a second time in this epoch.
        guard let delay = leader.preemptAfter, !leader.hasAborted else { return nil }
        let host = ready(among: heard).first {
            outranksLeader($0) && isSteady($0, for: delay, leader)
        }
        return host.map { Move(successor: $0.id, reason: "priority") }
    }

    /// If the leader has addresses or mounts, the host must be known to have a service, because a
    /// host that does not list its units may have only the same ones.
    private func hostWithJob(among hosts: [HostReport]) -> HostReport? {
        hosts.filter { $0.hasJob == true && !$0.isJobNew }
            .filter { self[me].hasJob == true ? $0.hasService : !lacksJob($0) }
            .min { rank($0) < rank($1) }
    }

    private func healthierHost(among hosts: [HostReport], _ leader: LeaderReport) -> HostReport? {
        var better = ready(among: hosts)
        if better.isEmpty { better = hosts.filter { isLessBroken($0, than: self[me]) } }
        // Some failures show only while a host leads. Two such hosts must not take turns forever.
        return better.filter { isRetryDue($0, leader) }.min { rest(of: $0) > rest(of: $1) }
    }

    /// A host that lacks the job qualifies only if the leader and all other ready hosts lack it too.
    private func ready(among hosts: [HostReport]) -> [HostReport] {
        let ready = hosts.filter(\.isReady)
        let withJob = ready.filter { !lacksJob($0) }
        return withJob.isEmpty && lacksJob(self[me]) ? ready : withJob
    }

    private func outranksLeader(_ host: HostReport) -> Bool {
        guard host.priority > self[me].priority else { return false }
        // Release 0.2.0 would hand on to a still higher priority, even if that host lacks the job.
        return host.hasJob != nil
            || !hosts.contains { $0.mayLead && $0.priority > host.priority && lacksJob($0) }
    }

    private func rest(of host: HostReport) -> Span {
        min(host.ledAgo ?? Self.rotationMemory, Self.rotationMemory)
    }

    // A host that was named as the leader and never led may be reachable only from here. Each such
    // failure doubles the wait before it is named again.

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
