// SPDX-License-Identifier: Apache-2.0

import Election
import Paxos

// The trial of the profile `sick`. Random faults choose a new victim each time, so no host stays
// sick. Here, once the cluster is back to normal after them, one host has the same fault again and
// again, or each leader in turn does.

extension World {
    private enum Victim { case everyLeader, follower, leader }

    /// Well above the allowed restarts, so that a job which restarts in each episode fails the
    /// trial.
    private static let episodesOfOneHost = 12
    /// When every leader falls sick, the trial has this many episodes for each host.
    private static let episodesPerLeader = 5
    /// Allows for the three misses after which a leader hands over (`MissedRenewals`), and for that
    /// move.
    private static let restartsAllowedToSickLeader = 4
    /// One in this many sick leaders also gets a high priority, with `preempt-after` set.
    private static let preferredSickLeaderOdds = 3

    /// Plays the planned hand-overs, then the recurring fault, and waits for the return to normal.
    mutating func playRecurringFaultTrial() {
        playPlannedHandover()
        faultPRNG = PRNG(seed: plan.seed, stream: .recurringFault)
        if plan.jobSubmitsCommandWhenStopping { playHandoverOfBusyJob() }
        guard violation == nil, let leader else { return }
        // Most trials sicken the leader, because only its faults may restart the job.
        switch faultPRNG.pick(weighted: [Victim.everyLeader: 1, .follower: 1, .leader: 6]) {
        case .everyLeader: sickenEveryLeader()
        case .follower: sicken((leader + 1) % hosts.count, allowedRestarts: 0)
        case .leader: sicken(leader, allowedRestarts: Self.restartsAllowedToSickLeader)
        }
        awaitReturnToNormal()
    }

    /// Plays the same episode repeatedly on one host, and checks how often the job has restarted.
    private mutating func sicken(_ host: Int, allowedRestarts: Int) {
        if leads(host), faultPRNG.one(in: Self.preferredSickLeaderOdds) {
            // Even a higher priority must not keep bringing the job back to the sick host.
            submit(.setPriority(MemberEntry.highPriority, of: hosts[host].node), to: host)
            submit(.settings([.preemptAfter: SettingValue.duration(.seconds(2))]), to: host)
            advance(by: plan.lease)
        }
        // The duration is around one lease, so that some episodes end the lease and others do not.
        let episode = RecurringFault(
            host: host,
            symptom: faultPRNG.pick(from: RecurringFault.Symptom.allCases),
            duration: faultPRNG.pick(plan.lease / 2...plan.lease * 3 / 2)
        )
        let earlierStartCount = startedJobs.count
        for _ in 0..<Self.episodesOfOneHost { play(episode) }
        let restarts = countRestarts(in: Array(startedJobs[earlierStartCount...]), during: episode)
        sickHostStopsFewJobs(host, restarts: restarts, allowed: allowedRestarts)
    }

    /// Counts the starts of the job for which electd is to blame.
    ///
    /// With late packets, a leader cannot tell a second missed renewal from the backlog of the
    /// first until the acks from before its first restart have arrived; see
    /// `MissedRenewals.overdue`. So the restarts in that time and in the same epoch count as one.
    private func countRestarts(in starts: [JobStart], during episode: RecurringFault) -> Int {
        guard episode.symptom == .latePackets, let first = starts.first, first.host == episode.host
        else { return starts.count }
        let backlogEnd = first.moment + episode.duration
        let excusedCount = starts.count {
            $0.epoch == first.epoch && $0.moment > first.moment && $0.moment <= backlogEnd
        }
        return starts.count - excusedCount
    }

    /// The fault follows the leadership, as if the job itself overloaded its host. The freezes are
    /// too short for an election, so each new epoch is a hand-over.
    private mutating func sickenEveryLeader() {
        let firstEpoch = history.epoch
        for _ in 0..<hosts.count * Self.episodesPerLeader {
            let host = leader ?? hosts.startIndex
            play(RecurringFault(host: host, symptom: .frozen, duration: plan.lease * 2 / 3))
        }
        sickClusterMovesOneRound(moves: Int(history.epoch - firstEpoch))
    }

    /// Plays one episode, and the healthy time after it.
    private mutating func play(_ episode: RecurringFault) {
        let host = episode.host
        guard violation == nil, let process = hosts[host].process else { return }
        log(.recurringFaultBegins, on: host, "IS SICK: \(episode.symptom), \(episode.duration)")
        recurringFault = episode
        process.isFrozen = episode.symptom == .frozen
        if episode.symptom == .slowDisk {
            // Only a decree makes an idle host use its disk.
            let change = MemberChange(labels: [Label(key: "time", value: "\(now.timestamp)")])
            submit(.set(name: hosts[host].node.name, change))
        }
        let isDelay = episode.symptom == .latePackets || episode.symptom == .slowDisk
        // An outage lasts for its duration, whereas a delay must persist over several renewals to
        // matter.
        advance(by: isDelay ? plan.lease * 8 : episode.duration)
        log(.recurringFaultEnds, on: host, "IS WELL")
        recurringFault = nil
        resumeDaemon(on: host, run: process.run)
        advance(by: faultPRNG.pick(plan.lease...plan.lease * 5))
    }

    /// A leader that stays sick restarts the job only a few times, and a sick follower never does.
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
