// SPDX-License-Identifier: Apache-2.0

import Election
import Paxos

extension World {
    /// A leader that stays sick restarts the job at most four times, and a sick follower never
    /// does; with late packets, the sick leader's restarts in one epoch count as one if they follow
    /// the first within a round trip.
    func sickHostStopsFewJobs(_ host: Int, restarts: Int, allowed: Int) {
        guard restarts > allowed else { return }
        violate(
            "sickHostStopsFewJobs",
            "the job has restarted \(restarts) times, although only \(hosts[host].node) is sick"
        )
    }

    /// If every leader falls sick, each host gets only one turn.
    func sickClusterMovesOneRound(moves: Int) {
        guard moves >= hosts.count else { return }
        violate("sickClusterMovesOneRound", "\(moves) moves among \(hosts.count) sick hosts")
    }
}

// The profile `sick`. Random faults choose a new victim each time, so no host stays sick. Here, once
// the cluster is back to normal after them, the same host has the same fault again and again.

/// A fault that one host has at the moment.
struct Sickness {
    enum Symptom: CaseIterable {
        case paused, deaf, mute, cutOff, latePackets, slowDisk
    }

    let host: Int
    let symptom: Symptom
    /// How long an outage lasts, or by how much packets or syncs are late.
    let time: Moment

    func drops(_ packet: Packet) -> Bool {
        switch symptom {
        case .deaf: packet.to == host
        case .mute: packet.from == host
        case .cutOff: packet.to == host || packet.from == host
        case .paused, .latePackets, .slowDisk: false
        }
    }

    func delay(of packet: Packet) -> Moment {
        symptom == .latePackets && packet.to == host ? time : 0
    }

    func syncDelay(on other: Int) -> Moment { symptom == .slowDisk && other == host ? time : 0 }
}

extension World {
    private static let episodes = 12

    mutating func playSickness() {
        playPlannedHandover()
        faultDice = Dice(seed: plan.seed, 24)
        if plan.stopsWithCommand { transferBusyJob() }
        guard violation == nil, let leader else { return }
        switch faultDice.below(8) {
        case 0: sickenEachLeader()
        case 1: sicken((leader + 1) % hosts.count, allowedRestarts: 0)
        default: sicken(leader, allowedRestarts: 4)
        }
        awaitNormal()
    }

    private mutating func sicken(_ host: Int, allowedRestarts: Int) {
        if leads(host), faultDice.one(in: 3) {
            // Its priority must not keep bringing the job back.
            order(.set(name: hosts[host].node.name, MemberChange(priority: 200)), on: host)
            order(.settings([.preemptAfter: 2000]), on: host)
            _ = pass(plan.lease)
        }
        let symptom = faultDice.choose(Sickness.Symptom.allCases) ?? .paused
        let time = faultDice.pick(plan.lease / 2...plan.lease * 3 / 2)
        let before = startedJobs.count
        for _ in 0..<Self.episodes { suffer(Sickness(host: host, symptom: symptom, time: time)) }
        var starts = Array(startedJobs[before...])
        if symptom == .latePackets, let first = starts.first, first.host == host {
            // Until the acks from before the first restart have arrived, the leader cannot tell a
            // second miss from the backlog of the first; see `MissedRenewals.overdue`.
            let backlog = first.time + 1...first.time + time
            starts.removeAll { $0.epoch == first.epoch && backlog.contains($0.time) }
        }
        sickHostStopsFewJobs(host, restarts: starts.count, allowed: allowedRestarts)
    }

    /// The fault follows the leadership, as if the job itself overloaded its host. The pauses are too
    /// short for an election, so each new epoch is a hand-over.
    private mutating func sickenEachLeader() {
        let before = history.newest?.epoch ?? 0
        for _ in 0..<hosts.count * 5 {
            suffer(Sickness(host: leader ?? 0, symptom: .paused, time: plan.lease * 2 / 3))
        }
        sickClusterMovesOneRound(moves: Int((history.newest?.epoch ?? 0) - before))
    }

    /// Plays one episode, and the healthy time after it.
    private mutating func suffer(_ episode: Sickness) {
        guard violation == nil, let process = hosts[episode.host].process else { return }
        let text = "IS SICK: \(episode.symptom), \(Span(nanoseconds: episode.time))"
        trace.record(now, episode.host, .sickness, 1, text)
        sickness = episode
        process.isPaused = episode.symptom == .paused
        if episode.symptom == .slowDisk {
            // Only a decree makes an idle host use its disk.
            let change = MemberChange(labels: [Label(key: "time", value: "\(now)")])
            order(.set(name: hosts[episode.host].node.name, change))
        }
        let isDelay = [.latePackets, .slowDisk].contains(episode.symptom)
        _ = pass(isDelay ? plan.lease * 8 : episode.time)
        trace.record(now, episode.host, .sickness, 0, "IS WELL")
        sickness = nil
        wake(episode.host, process.run)
        _ = pass(faultDice.pick(plan.lease...plan.lease * 5))
    }
}
