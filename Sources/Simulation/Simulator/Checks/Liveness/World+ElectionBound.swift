// SPDX-License-Identifier: Apache-2.0

import Election
import Paxos

// How long the hosts may take to agree on a leader once the faults are over. The factors are
// generous estimates rather than exact counts, because the bound only has to tell slow progress
// from none.

extension World {
    /// The time that the hosts may need to agree once the faults are over.
    var electionBound: TimeSpan {
        // Where the network is too slow, several attempts fail before the leader asks for a longer
        // lease.
        let attempts = plan.profile == .far ? 6 : 1
        // A promise, an Accept and the decree may each have to cross a narrow link.
        let transfers = plan.decreeTransferTime * 3
        let isFounding = plan.has(.initAgain) && history.newest == nil
        let listening = isFounding ? plan.settings.listeningTime : .zero
        return longestElectionAttempt * attempts + longestReconnection + transfers + listening
    }

    private var longestElectionAttempt: TimeSpan {
        let roundTrip = plan.longestRoundTrip
        let sync = plan.syncTime.upperBound
        // A hold-off, a lease, and two more leases because paths were cut.
        var time = plan.lease * 4
        // Round trips and syncs for the canvass, the Prepare, the Accept, a recovered value and the
        // first heartbeat, with some to spare.
        time += roundTrip * 7
        time += sync * 8
        // Each host waits for the turns of those before it in the order of succession. Hazard 4 in
        // `Sources/PROTOCOL.md` gives the length of a turn.
        let shortestTurn = TimeSpan.milliseconds(5)
        let turn: TimeSpan = roundTrip * 2 + sync * 4
        time += max(turn, shortestTurn) * plan.hostCount
        // A voter that has granted the longer lease for a restart serves no other host for as long,
        // and again after its own start. The remaining half is a margin.
        if plan.has(.stop) { time += plan.restartGrace * 5 / 2 }
        return time
    }

    /// The time that the hosts may need to replace the sessions that the faults have broken.
    private var longestReconnection: TimeSpan {
        // A session is suspected once a second, and a request is repeated after half a second at
        // most.
        let timeToReplaceSession = TimeSpan.milliseconds(1500)
        // The half-open handshakes of old processes delay new ones.
        let halfOpenTimeout = TimeSpan.seconds(6)
        var time = timeToReplaceSession
        if plan.usesRealSessions { time += halfOpenTimeout }
        // The others find a host that has moved only when it replaces its own sessions.
        if plan.has(.move) { time += timeToReplaceSession }
        return time
    }

    /// Whether a host abstains shortly after the faults, so that the bound must be extended.
    ///
    /// A host that meets the survivor of a recovery just after a freeze cannot tell how old its
    /// queued messages are. It abstains for ten seconds or five leases, and then gives way, which
    /// means that it stops (R25, recovery).
    var isAnyHostAboutToGiveWay: Bool {
        // Five leases and ten seconds are added up here, each with a margin for slow clocks and for
        // the meeting itself.
        let longestAbstention: TimeSpan = plan.lease * 8 + .seconds(13)
        guard hasSeveralClusters, now < timeline.faultsEndedAt + longestAbstention else {
            return false
        }
        return hosts.contains {
            $0.process?.replica.view(at: localTime(on: $0.index)).abstains == true
        }
    }
}
