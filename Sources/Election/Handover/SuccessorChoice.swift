// SPDX-License-Identifier: Apache-2.0

import Paxos

/// Chooses the host that takes over in a planned hand-over. An election after a failure has no
/// leader that could choose, so there the candidates take turns instead (see `Succession`).
struct SuccessorChoice {
    enum Motive {
        /// An operator or SIGTERM has asked for it, so even a host that is not ready will do.
        case requested
        /// The leader was elected although the job is not installed on it.
        case noJob
        /// The leader cannot do its work.
        case unready
        /// `PreemptAfter=`: a host with a higher priority takes over once it has been ready for
        /// this long.
        case priority(after: Span)
    }

    let decided: Decree
    let leader: NodeID
    let hosts: [HostHealth]
    /// For how long the leader has held its lease.
    var ledFor = Span.zero

    /// An unready leader prefers a successor that has not led within this time.
    private static var formerLeaderMemory: Span { .seconds(600) }

    /// Returns nil if the leader should stay. Of equally good hosts, the first in `nodes` is
    /// chosen.
    func successor(for motive: Motive, among nodes: [NodeID]) -> NodeID? {
        let able = nodes.compactMap(health).filter { $0.isLive && $0.understands(settings) }
        let known = able.filter { $0.readyFor != nil }
        switch motive {
        case .requested:
            let best = able.filter { host in !able.contains { $0.isLessBroken(than: host) } }
            return best.min { $0.choice < $1.choice }?.id
        case .noJob:
            let withJob = known.filter { $0.hasJob == true && !$0.isJobNew && isRetryDue($0) }
            return withJob.filter(hasMoreThanLeader).min { $0.choice < $1.choice }?.id
        case .unready:
            let ready = ready(among: known)
            let better = ready.isEmpty ? known.filter(isLessBrokenThanLeader) : ready
            // Some failures show only while a host leads. Two such hosts must not take turns
            // forever.
            return better.filter(isRetryDue).min { rest(of: $0) > rest(of: $1) }?.id
        case .priority(let delay):
            return ready(among: known).first { outranksLeader($0) && isSteady($0, for: delay) }?.id
        }
    }

    /// Whether the host has more of the job than the leader. If the leader has addresses or mounts,
    /// the host must be known to have a service, because a host that does not list its units may
    /// have only the same ones.
    private func hasMoreThanLeader(_ host: HostHealth) -> Bool {
        health(of: leader)?.hasJob == true ? host.hasService : !host.lacksJob
    }

    private func isLessBrokenThanLeader(_ host: HostHealth) -> Bool {
        health(of: leader).map(host.isLessBroken) ?? false
    }

    /// The ready hosts that qualify for an automatic hand-over. A host that lacks the job qualifies
    /// only if the leader and all other ready hosts lack it too.
    private func ready(among hosts: [HostHealth]) -> [HostHealth] {
        let ready = hosts.filter(\.isReady)
        let withJob = ready.filter { !$0.lacksJob }
        return withJob.isEmpty && health(of: leader)?.lacksJob == true ? ready : withJob
    }

    private func outranksLeader(_ host: HostHealth) -> Bool {
        guard let priority = decided.state.member(host.id)?.priority,
            priority > decided.state.member(leader)?.priority ?? .max
        else { return false }
        guard host.hasJob == nil else { return true }
        // A host of an older release would hand on to a still better one, even if that lacks the
        // job.
        return !decided.state.members.contains { other in
            other.isUp && other.mayLead && other.priority > priority
                && health(of: other.id)?.lacksJob == true
        }
    }

    // A host that was named as the leader and never led may be reachable only from here. Each such
    // failure doubles the wait before it is named again.

    /// Whether the back-off for an urgent hand-over to this host has passed. The job is down
    /// meanwhile, so the back-off is short: 0, 1, 3, 7 and then 15 leases.
    private func isRetryDue(_ host: HostHealth) -> Bool {
        let backoff = Backoff(from: settings.lease, to: settings.lease * 16)
        return ledFor >= backoff.delay(doublings: host.failedHandovers) - backoff.first
    }

    /// Whether the host has been ready for long enough to take over because of its priority. The
    /// job runs meanwhile, and each attempt interrupts it, so this back-off may become long.
    private func isSteady(_ host: HostHealth, for delay: Span) -> Bool {
        let backoff = Backoff(from: delay, to: delay * 1024)
        return min(host.readyFor ?? .zero, ledFor) >= backoff.delay(doublings: host.failedHandovers)
    }

    private func rest(of host: HostHealth) -> Span {
        min(host.ledAgo ?? Self.formerLeaderMemory, Self.formerLeaderMemory)
    }

    private func health(of node: NodeID) -> HostHealth? { hosts.first { $0.id == node } }

    private var settings: Settings { decided.state.settings }
}
