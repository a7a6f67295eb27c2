// SPDX-License-Identifier: Apache-2.0

import ElectTypes
package import Election
import Paxos

/// Simulates an operator's cluster before it is installed: how long a failover takes, and which
/// lease suits it.
///
///     founded ── a minute ── leader ✕ ──── no leader ──── the next one leads ── ✕ back ── and again
///                                     └─── failover ───┘
package struct Shape: Sendable {
    package var members: Int
    package var roundTrip: Span
    package var sync: Span
    package var lossPPM: Int
    package var lease: Span
    package var heartbeat: Span
    /// While the job is watched: how long the leader's link is silent, and how many followers are
    /// down.
    package var silence = Span.zero
    package var down = 0

    package init(members: Int, roundTrip: Span, sync: Span, lossPPM: Int, lease: Span) {
        self.members = members
        self.roundTrip = roundTrip
        self.sync = sync
        self.lossPPM = lossPPM
        self.lease = lease
        heartbeat = .milliseconds(lease.millisecondsUp / 5)
    }

    package struct Outcome: Sendable {
        /// The shortest first; nil if it never ended.
        package var failovers: [Span?] = []
        /// The longest failover by the formula of `electctl timing`, for the lease in force.
        package var bound = Span.zero
        /// The share of the time without a leader while all hosts ran.
        package var leaderlessPPM = 0
        /// The lease in force at the end.
        package var lease = Span.zero

        package var median: Span? { failovers.isEmpty ? nil : failovers[failovers.count / 2] }
        package var worst: Span? { failovers.last ?? nil }
    }

    /// Ten minutes. A longer failover counts as endless.
    static let timeout: Moment = 600_000_000_000
    /// An ordinary virtual machine can stand still this long, under load or when it is moved.
    private static let ordinaryPause = Span.milliseconds(500)
    private static let second: Moment = 1_000_000_000

    package func play(failures: Int) -> Outcome {
        var world = World(Plan(seed: 1, shape: self))
        var outcome = Outcome()
        guard world.waitForLeader(Self.timeout) != nil else {
            return Outcome(failovers: [nil])
        }
        // In this time the lease adapts to the network and the disks.
        _ = world.pass(60 * Self.second)
        for _ in 0..<failures {
            outcome.leaderlessPPM += Int(world.pass(20 * Self.second) / (20_000 * Int64(failures)))
            guard let leader = world.leader else { continue }
            world.crash(leader, power: true)
            let failover = world.waitForLeader(Self.timeout)
            outcome.failovers.append(failover.map { Span(nanoseconds: $0) })
            world.queue.plan(.boot(host: leader), at: world.now + 1)
            _ = world.pass(10 * Self.second + world.faultDice.pick(0...Self.second))
        }
        outcome.failovers.sort { ($0 ?? .longest) < ($1 ?? .longest) }
        let settings = world.history.newest?.state.settings ?? Settings()
        outcome.lease = settings.lease
        outcome.bound =
            Succession.longestFailover(
                lease: settings.lease,
                roundTrip: roundTrip,
                sync: sync,
                candidates: members
            ).time
        return outcome
    }

    package struct JobOutcome: Equatable, Sendable {
        /// How often the job was ended although its host stayed the leader.
        package var ended = 0
        package var leaderChanges = 0
        package var silences = 0
        /// The lease in force at the end.
        package var lease: Span
    }

    /// Watches the job while no host fails. Returns nil if there never is a leader.
    ///
    /// The link is good for about 30 seconds between two silences.
    package func watchJob(for time: Span) -> JobOutcome? {
        var world = World(Plan(seed: 1, shape: self))
        guard world.waitForLeader(Self.timeout) != nil else { return nil }
        _ = world.pass(60 * Self.second)
        for host in world.hosts.indices.filter({ !world.leads($0) }).suffix(down) {
            world.crash(host, power: true)
        }
        let end = world.now + time.nanoseconds
        let epoch = world.history.newest?.epoch ?? 0
        var outcome = JobOutcome(lease: lease)
        world.jobsEnded = 0
        while world.now < end {
            if silence > .zero, let leader = world.leader {
                let links = world.hosts.indices.flatMap { [leader * 256 + $0, $0 * 256 + leader] }
                world.cut(links, for: silence.nanoseconds)
                outcome.silences += 1
            }
            let good = 29 * Self.second + world.faultDice.pick(0...2 * Self.second)
            _ = world.pass(silence.nanoseconds + good)
        }
        guard let newest = world.history.newest else { return nil }
        outcome.ended = world.jobsEnded
        outcome.lease = newest.state.settings.lease
        outcome.leaderChanges = Int(newest.epoch - epoch)
        return outcome
    }

    /// This cluster with the shortest round lease under which the job survives the silence, at
    /// least an ordinary pause, and runs for ten minutes; nil if there is none.
    package func advised() -> Shape? {
        var shape = self
        shape.silence = max(silence, Self.ordinaryPause)
        for lease in JobMargin.roundLeases {
            shape.lease = lease
            shape.heartbeat = lease / 10
            guard shape.margin.silence >= shape.silence,
                let job = shape.watchJob(for: Span(nanoseconds: Self.timeout))
            else { continue }
            if job.ended == 0, job.leaderChanges == 0, job.lease == lease { return shape }
        }
        return nil
    }

    package var margin: JobMargin {
        JobMargin(lease: lease, heartbeat: heartbeat, roundTrip: roundTrip)
    }
}
