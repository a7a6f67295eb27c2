// SPDX-License-Identifier: Apache-2.0

// How long this cluster can be without a leader: the formula of electd-limits(7), with the
// current settings and the worst measured times.
//
//      lease ends │ stagger │ canvass │ prepare, sync, sync │ accept, sync, sync │ leads
//                   rank k    1 trip    1 trip                1 trip
//
// These are measured times: a disk that has never been slow yet may still be slower.

import Control
import ElectTypes
import Election
import JobTypes
import Linux

/// Computes the reply of GetTiming.
struct TimingReport {
    private let settings: Settings
    private let roundTrips: [TimeSpan]
    /// The longest round trip to a voter that still answers.
    private let presentTrip: TimeSpan
    private let candidates: Int
    private let syncs: Measurements
    private let lateness: Measurements
    private let longestGrant: TimeSpan

    /// - Parameter longestGrant: the longest lease that this host ever granted (R7, hold-off after
    ///   a start).
    init(_ view: View, syncs: Measurements, lateness: Measurements, longestGrant: TimeSpan) {
        let state = view.decree?.state
        settings = state?.settings ?? Settings()
        let voters = state?.voters ?? []
        roundTrips = view.members.filter { voters.contains($0.id) }.compactMap(\.roundTrip)
        let answering = view.members.filter { voters.contains($0.id) && $0.isReachable }
        presentTrip = answering.compactMap(\.roundTrip).max() ?? .zero
        candidates = state?.members.count { $0.mayLead && $0.isUp } ?? 1
        self.syncs = syncs
        self.lateness = lateness
        self.longestGrant = longestGrant
    }

    var reply: TimingReply {
        var trips = Measurements()
        for trip in roundTrips { trips.record(trip) }
        let trip = roundTrips.isEmpty ? RoundTrip.beforeAnySample : trips.worst
        let sync = syncs.worst
        let late = lateness.worst * 2
        let failover = Succession.longestFailover(
            lease: settings.lease,
            roundTrip: trip,
            sync: sync,
            candidates: candidates
        )
        let election = failover.time - settings.lease + late
        let sum = failover.sum + " + 2 lateness"
        return TimingReply(
            lease: UInt64(settings.leaseMilliseconds),
            heartbeat: UInt64(settings.heartbeatMilliseconds),
            drift: UInt64(settings.driftPPM),
            measured: [
                trips.reply("round_trip"), syncs.reply("sync"), lateness.reply("lateness"),
            ],
            bounds: [
                bound("failover", "lease + \(sum)", settings.lease + election),
                bound(
                    "restart",
                    "longest lease granted + \(sum)",
                    max(longestGrant, settings.lease) + election
                ),
                bound(
                    "healing",
                    "3 leases + 2 longest timeouts + \(sum)",
                    settings.lease * 3 + RoundTrip.longest * 2 + election
                ),
                bound(
                    "transfer",
                    "3 round trips + 4 syncs + 2 lateness",
                    trip * 3 + sync * 4 + late
                ),
            ]
        )
    }

    /// Computes how long an outage the job survives, and how much time it has to stop. Round trips
    /// count only if this host `leads`, because a former leader's last measurements may come from
    /// the outage that ended its lease.
    func margin(stopGuard: TimeSpan?, leads: Bool) -> JobMargin {
        JobMargin(
            lease: settings.lease,
            heartbeat: settings.heartbeat,
            roundTrip: leads ? presentTrip : .zero,
            JobEnd.Warning(stopGuard: stopGuard)
        )
    }

    private func bound(_ name: String, _ formula: String, _ span: TimeSpan) -> Bound {
        Bound(name: name, formula: formula, time: UInt64(span))
    }
}
