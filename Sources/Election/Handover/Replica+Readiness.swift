// SPDX-License-Identifier: Apache-2.0

public import Paxos

// A host is ready if it can do the leader's work. This is a hint for the choice of a leader. No
// vote, grant or lease depends on it, and it is in no decree.
//
//     member ── ack: not ready ──▶ leader ── heartbeat: these are not ready ──▶ all members

extension Replica {
    /// For this time a former leader is the last choice of an unready one.
    private static var formerLeaderTime: Span { .milliseconds(600_000) }

    /// The members that are up and were last reported as not ready, in the order of the decree.
    public var unreadyMembers: [NodeID] {
        if isReady, peers.indices.allSatisfy({ peers[$0].isReady }) { return [] }
        return (recordState.decided?.state.members ?? []).filter { member in
            member.id == me ? !isReady : member.isUp && peer(member.id)?.isReady == false
        }.map(\.id)
    }

    /// How much later this host takes a ballot, so that every better candidate goes first.
    ///
    /// The voters become free up to a heartbeat apart. A host that was named as the leader does not
    /// wait, because the others wait for it.
    func waitForReadyHosts(by decided: Decree, step: Span) -> Span {
        let choice = HostHealth.choice(isReady: isReady, lacksJob: yieldsToJob)
        if choice == 0 || decided.leader == me || candidate.successor == me { return .zero }
        return (step * decided.quorum.voters.count + settings.heartbeat) * choice
    }

    /// The service of an unready leader is down, so its hand-over does not wait for a heartbeat.
    mutating func hurryIfUnready(at now: Instant) {
        if !isReady || seeksJob, leaseEnd(at: now) != nil { maintenance.hurry(at: now) }
    }

    /// The hosts that have answered this leader, and can take over now.
    func liveSuccessors(by decided: Decree, at now: Instant) -> [Peer] {
        Succession.successors(of: decided).compactMap { peer($0) }.filter { peer in
            let health = health(of: peer, slot: decided.slot, at: now)
            return peer.heartbeatHistory.answeredAt != nil && health.isLive
                && health.understands(settings)
        }
    }

    /// Those of them that are ready. A leader with the job never hands over to a host without it.
    func readySuccessors(by decided: Decree, at now: Instant) -> [Peer] {
        let ready = liveSuccessors(by: decided, at: now).filter(\.isReady)
        let withJob = ready.filter { !lacksJob($0.id) }
        return withJob.isEmpty && lacksJob(me) ? ready : withJob
    }

    /// A host that was made the leader and never led may be reachable only from here, so it waits.
    func mayNominate(_ peer: Peer, at now: Instant) -> Bool {
        let leases: Int = (1 << min(peer.failedHandovers, 4)) - 1
        return now - maintenance.since >= settings.lease * leases
    }

    /// The host to which this unready leader hands over; nil if it stays the leader for now.
    func relief(by decided: Decree, at now: Instant) -> NodeID? {
        if let last = maintenance.calledOffAt, now - last < maintenance.reliefPause { return nil }
        let ready = readySuccessors(by: decided, at: now).filter { mayNominate($0, at: now) }
        // Some failures show only while a host leads. Two such hosts must not take turns forever.
        func rest(_ peer: Peer) -> Span {
            min(peer.ledAt.map { now - $0 } ?? Self.formerLeaderTime, Self.formerLeaderTime)
        }
        let longest = ready.map(rest).max()
        return ready.first { rest($0) == longest }?.id
    }
}
