// SPDX-License-Identifier: Apache-2.0

package import Election
import Paxos

// What `electsim shape` measures: how long failovers take, and whether the job survives network outages.

extension ClusterShape {
    package struct FailoverOutcome: Sendable {
        /// The time of each failover, the shortest first; nil for one that never ended.
        package var times: [TimeSpan?] = []
        /// The longest failover by the formula of `electctl timing`, for the lease in force.
        package var bound = TimeSpan.zero
        /// The share of the time without a leader while all hosts ran.
        package var leaderlessPPM = 0
        /// The lease in force at the end.
        package var lease = TimeSpan.zero

        package var median: TimeSpan? { times.isEmpty ? nil : times[times.count / 2] }
        package var worst: TimeSpan? { times.last ?? nil }
    }

    package struct JobOutcome: Equatable, Sendable {
        /// How often the job was ended although its host stayed the leader.
        package var jobRestartCount = 0
        package var leaderChanges = 0
        package var outageCount = 0
        /// The lease in force at the end.
        package var lease: TimeSpan
    }

    /// A longer failover counts as endless.
    private static let failoverTimeout = TimeSpan.minutes(10)
    /// In this time the lease adapts to the network and the disks.
    private static let warmUpTime = TimeSpan.minutes(1)
    /// How long all hosts run before each failure.
    private static let healthyTime = TimeSpan.seconds(20)
    /// How long a failed host gets to rejoin. This time and the next vary, so that the faults do
    /// not always strike at the same point between two heartbeats.
    private static let rejoinTime = TimeSpan.seconds(10)...TimeSpan.seconds(11)
    private static let timeBetweenOutages = TimeSpan.seconds(29)...TimeSpan.seconds(31)
    /// An ordinary virtual machine can stand still this long, under load or when it is migrated.
    private static let ordinaryFreeze = TimeSpan.milliseconds(500)
    /// How long the job must run undisturbed under a lease before that lease is advised.
    private static let adviceTestTime = TimeSpan.minutes(10)

    /// Returns a world that has had a leader for a while; nil if it never elects one.
    private func warmedUpWorld() -> World? {
        var world = World(plan)
        guard world.waitForLeader(timeout: Self.failoverTimeout) != nil else { return nil }
        world.advance(by: Self.warmUpTime)
        return world
    }

    /// Cuts the power of the leader this many times, and boots it again after each failover. A turn
    /// in which no host leads is skipped.
    package func measureFailovers(count: Int) -> FailoverOutcome {
        guard var world = warmedUpWorld() else { return FailoverOutcome(times: [nil]) }
        var outcome = FailoverOutcome()
        // A millionth of the whole time in which all hosts run.
        let onePPM = Self.healthyTime * count / 1_000_000
        for _ in 0..<count {
            let leaderlessTime = world.advance(by: Self.healthyTime)
            outcome.leaderlessPPM += Int(leaderlessTime.nanoseconds / onePPM.nanoseconds)
            guard let leader = world.leader else { continue }
            world.crash(leader, losingPower: true)
            outcome.times.append(world.waitForLeader(timeout: Self.failoverTimeout))
            world.schedule(.startDaemon(host: leader), after: .nanosecond)
            world.advance(by: world.faultPRNG.pick(Self.rejoinTime))
        }
        outcome.times.sort { ($0 ?? .forever) < ($1 ?? .forever) }
        outcome.lease = (world.history.newest?.state.settings ?? Settings()).lease
        let longest = Succession.longestFailover(
            lease: outcome.lease,
            roundTrip: roundTrip,
            sync: syncTime,
            candidates: memberCount
        )
        outcome.bound = longest.time
        return outcome
    }

    /// Watches the job through the leader's network outages, while `downCount` followers are down.
    /// Returns nil if there never is a leader.
    package func watchJob(for duration: TimeSpan) -> JobOutcome? {
        guard var world = warmedUpWorld() else { return nil }
        for host in world.hosts.indices.filter({ !world.leads($0) }).suffix(downCount) {
            world.crash(host, losingPower: true)
        }
        let end = world.now + duration
        let firstEpoch = world.history.epoch
        var outageCount = 0
        world.jobRestartCount = 0
        while world.now < end {
            if outage > .zero, let leader = world.leader {
                world.cut(NetworkPath.between(leader, and: world.hosts.indices), for: outage)
                outageCount += 1
            }
            world.advance(by: outage + world.faultPRNG.pick(Self.timeBetweenOutages))
        }
        guard let newest = world.history.newest else { return nil }
        return JobOutcome(
            jobRestartCount: world.jobRestartCount,
            leaderChanges: Int(newest.epoch - firstEpoch),
            outageCount: outageCount,
            lease: newest.state.settings.lease
        )
    }

    /// Returns this cluster with the shortest of the usual leases under which the job survives both the
    /// outages and an ordinary freeze; nil if there is none.
    package func advised() -> ClusterShape? {
        var shape = self
        shape.outage = max(outage, Self.ordinaryFreeze)
        for lease in JobMargin.roundLeases {
            shape.lease = lease
            shape.heartbeat = Setting.defaultHeartbeat(forLease: lease)
            guard shape.margin.silence >= shape.outage,
                let job = shape.watchJob(for: Self.adviceTestTime)
            else { continue }
            if job.jobRestartCount == 0, job.leaderChanges == 0, job.lease == lease { return shape }
        }
        return nil
    }
}
