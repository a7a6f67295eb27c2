// SPDX-License-Identifier: Apache-2.0

import Election
import Paxos

// The trial of the profile `sick`. Random faults choose a new victim each time, so no host stays sick.
// Here, once the cluster is back to normal after them, one host has the same fault again and again.

extension World {
    private enum Victim { case everyLeader, follower, leader }

    private static let episodesOfOneHost = 12
    /// When every leader falls sick, the trial has this many episodes for each host.
    private static let episodesPerLeader = 5
    private static let restartsAllowedToSickLeader = 4

    mutating func playRecurringFaultTrial() {
        playPlannedHandover()
        faultPRNG = PRNG(seed: plan.seed, stream: .recurringFault)
        if plan.jobSubmitsCommandWhenStopping { playHandoverOfBusyJob() }
        guard violation == nil, let leader else { return }
        switch faultPRNG.pick(weighted: [Victim.everyLeader: 1, .follower: 1, .leader: 6]) {
        case .everyLeader: sickenEveryLeader()
        case .follower: sicken((leader + 1) % hosts.count, allowedRestarts: 0)
        case .leader: sicken(leader, allowedRestarts: Self.restartsAllowedToSickLeader)
        }
        awaitReturnToNormal()
    }

    private mutating func sicken(_ host: Int, allowedRestarts: Int) {
        if leads(host), faultPRNG.one(in: 3) {
            // Even a higher priority must not keep bringing the job back to the sick host.
            submit(.setPriority(MemberEntry.highPriority, of: hosts[host].node), to: host)
            submit(.settings([.preemptAfter: SettingValue.duration(.seconds(2))]), to: host)
            advance(by: plan.lease)
        }
        let episode = RecurringFault(
            host: host,
            symptom: faultPRNG.pick(from: RecurringFault.Symptom.allCases),
            duration: faultPRNG.pick(plan.lease / 2...plan.lease * 3 / 2)
        )
        let earlierStartCount = startedJobs.count
        for _ in 0..<Self.episodesOfOneHost { play(episode) }
        var restarts = Array(startedJobs[earlierStartCount...])
        if episode.symptom == .latePackets, let first = restarts.first, first.host == host {
            // Until the acks from before the first restart have arrived, the leader cannot tell a
            // second miss from the backlog of the first; see `MissedRenewals.overdue`.
            let backlogEnd = first.moment + episode.duration
            restarts.removeAll {
                $0.epoch == first.epoch && $0.moment > first.moment && $0.moment <= backlogEnd
            }
        }
        sickHostStopsFewJobs(host, restarts: restarts.count, allowed: allowedRestarts)
    }

    /// The fault follows the leadership, as if the job itself overloaded its host. The pauses are too
    /// short for an election, so each new epoch is a hand-over.
    private mutating func sickenEveryLeader() {
        let firstEpoch = history.epoch
        for _ in 0..<hosts.count * Self.episodesPerLeader {
            let host = leader ?? hosts.startIndex
            play(RecurringFault(host: host, symptom: .paused, duration: plan.lease * 2 / 3))
        }
        sickClusterMovesOneRound(moves: Int(history.epoch - firstEpoch))
    }

    /// Plays one episode, and the healthy time after it.
    private mutating func play(_ episode: RecurringFault) {
        let host = episode.host
        guard violation == nil, let process = hosts[host].process else { return }
        log(.fallsSick, on: host, "IS SICK: \(episode.symptom), \(episode.duration)")
        recurringFault = episode
        process.isPaused = episode.symptom == .paused
        if episode.symptom == .slowDisk {
            // Only a decree makes an idle host use its disk.
            let change = MemberChange(labels: [Label(key: "time", value: "\(now.timestamp)")])
            submit(.set(name: hosts[host].node.name, change))
        }
        let isDelay = episode.symptom == .latePackets || episode.symptom == .slowDisk
        advance(by: isDelay ? plan.lease * 8 : episode.duration)
        log(.getsWell, on: host, "IS WELL")
        recurringFault = nil
        resumeDaemon(on: host, run: process.run)
        advance(by: faultPRNG.pick(plan.lease...plan.lease * 5))
    }

    /// A leader that stays sick restarts the job at most four times, and a sick follower never
    /// does; with late packets, the sick leader's restarts in one epoch count as one if they follow
    /// the first within a round trip.
    private func sickHostStopsFewJobs(_ host: Int, restarts: Int, allowed: Int) {
        guard restarts > allowed else { return }
        violate(
            .sickHostStopsFewJobs,
            "the job has restarted \(restarts) times, although only \(hosts[host].node) is sick"
        )
    }

    /// If every leader falls sick, each host gets only one turn.
    private func sickClusterMovesOneRound(moves: Int) {
        guard moves >= hosts.count else { return }
        violate(.sickClusterMovesOneRound, "\(moves) moves among \(hosts.count) sick hosts")
    }
}
