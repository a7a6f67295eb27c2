// SPDX-License-Identifier: Apache-2.0

import Election
import Paxos

// Plays a `RecoveryTrial`. Each round is an event, which acts on the hosts and schedules the next
// round.

extension World {
    /// After a mistaken recovery, at most this many hosts restart, one in each round.
    private static let mistakenRestartsMax = 3

    /// A time that is a long outage even on the slowest clock.
    private var certainLongOutage: TimeSpan { plan.longOutage.withClockMargin }

    /// Long enough for an election, and for a host to give way.
    private var roundDuration: TimeSpan { electionBound + plan.lease * 3 }

    /// Begins the trial if the world has one, and its cluster is fault-tolerant and at rest.
    mutating func beginRecoveryTrial() {
        guard plan.has(.recovery), !hasSeveralClusters, !hasCopiedDisks else { return }
        // A host that has moved may not find the survivor, and R25 does not promise that it does.
        guard !plan.has(.move) else { return }
        guard hostsAgree, let newest = history.newest, newest.state.pause == nil,
            !newest.state.expectsPromotion
        else { return }
        let members = hosts.indices.filter { host in
            hosts[host].process != nil && newest.state.member(hosts[host].node) != nil
        }
        let voters = members.filter { newest.quorum.contains(hosts[$0].node) }
        guard voters.count >= Quorum.smallestFaultTolerantSize,
            let survivor = voters.randomElement(using: &faultPRNG)
        else { return }
        // Only the last branch uses this, but drawing it there would change the meaning of seeds.
        let kind: RecoveryTrial.Kind = faultPRNG.flipCoin() ? .mistaken : .lostMajority
        if plan.freezesMajorityInTrial, let leader {
            // Only a survivor that has led leaves heartbeats in the sockets of the others.
            freeze(members, except: leader, stopsClocks: false, newest: newest)
        } else if plan.stopsClocksInTrial {
            freeze(members, except: survivor, stopsClocks: true, newest: newest)
        } else {
            // Witnesses are rare, so one that is there is the survivor of a lost majority.
            let witness = voters.first { newest.state.member(hosts[$0].node)?.role == .witness }
            let survivor = kind == .lostMajority ? witness ?? survivor : survivor
            let others = members.filter { $0 != survivor }
            recover(survivor, for: RecoveryTrial(kind: kind, others: others, newest: newest))
        }
    }

    /// Recovers the survivor and begins the trial. For a lost majority, the others lose power
    /// first.
    private mutating func recover(_ survivor: Int, for trial: RecoveryTrial) {
        if trial.kind == .lostMajority {
            for host in trial.others { powerOff(host) }
        }
        runRecoverCommand(on: survivor)
        // The trial is off if the command was refused, or if a mistake has left the others no
        // majority.
        guard hasSeveralClusters, trial.kind == .lostMajority || canElect(in: Self.firstCluster)
        else {
            return
        }
        var trial = trial
        trial.waitsUntil = now + plan.longOutage.onFastestClock
        begin(trial, firstRoundAfter: roundDuration)
    }

    /// Freezes all members but the survivor, and begins the trial. The survivor is recovered only
    /// in the first round, when the freeze has become a long outage.
    private mutating func freeze(
        _ members: [Int],
        except survivor: Int,
        stopsClocks: Bool,
        newest: Decree
    ) {
        let others = members.filter { $0 != survivor }
        for host in others {
            log(.frozenForTrial, on: host, stopsClocks ? "FREEZES, with its clock" : "FREEZES")
            hosts[host].process?.isFrozen = true
        }
        let trial = RecoveryTrial(
            kind: .frozenMajority(survivor: survivor, since: now, stopsClocks: stopsClocks),
            others: others,
            newest: newest
        )
        begin(trial, firstRoundAfter: certainLongOutage + plan.lease)
    }

    private mutating func begin(_ trial: RecoveryTrial, firstRoundAfter delay: TimeSpan) {
        recoveryTrial = trial
        isOver = false
        schedule(.recoveryTrialRound, after: delay)
    }

    /// Plays the next round. After a mistake, each round checks the others and restarts one of
    /// them. A lost majority returns in round 0. With a frozen majority, the survivor is recovered
    /// in round 0, and the others continue in round 1. In both cases, one more round checks the
    /// outcome. If the survivor was a witness, a server then joins it.
    mutating func playRecoveryTrialRound() {
        guard let trial = recoveryTrial else { return }
        if let deadline = trial.handsBackBy { return witnessHandsBack(by: deadline) }
        recoveryTrial?.round += 1
        switch (trial.kind, round: trial.round) {
        case (.mistaken, let round):
            checkHostsOutliveMistakenRecovery(trial)
            if round < min(Self.mistakenRestartsMax, trial.others.count) {
                bringBack([trial.others[round]])
            } else {
                isOver = true
            }
        case (.lostMajority, round: 0): bringBack(trial.others)
        case (.frozenMajority(let survivor, _, let stopsClocks), round: 0):
            recoverDuringFreeze(survivor, stopsClocks: stopsClocks)
        case (.frozenMajority(_, let since, let stopsClocks), round: 1):
            resume(trial.others, frozenSince: since, stopsClocks: stopsClocks)
        case (.lostMajority, _), (.frozenMajority, _):
            returningHostsGiveWay(trial)
            joinRecoveredWitness(after: trial)
        }
    }

    private mutating func recoverDuringFreeze(_ survivor: Int, stopsClocks: Bool) {
        runRecoverCommand(on: survivor)
        // The trial is off if the command was refused.
        isOver = !hasSeveralClusters
        startDaemon(on: survivor)
        // A survivor that has been running for long reveals to the others that they were frozen.
        // Hosts whose clocks kept running must notice the freeze without this help, so they continue
        // soon.
        schedule(.recoveryTrialRound, after: stopsClocks ? roundDuration : plan.lease / 2)
    }

    private mutating func resume(_ frozen: [Int], frozenSince since: Moment, stopsClocks: Bool) {
        for host in frozen where stopsClocks {
            hosts[host].clock.standStill(from: since, until: now)
        }
        for host in frozen {
            if let run = hosts[host].process?.run { resumeDaemon(on: host, run: run) }
        }
        schedule(.recoveryTrialRound, after: certainLongOutage + roundDuration)
    }

    /// Boots these hosts, cutting the power of those that still run, and schedules the next round.
    private mutating func bringBack(_ returning: [Int]) {
        for host in returning {
            crash(host, losingPower: true)
            hosts[host].staysDown = false
            log(.absence, on: host, "RETURNS")
            schedule(
                .startDaemon(host: host),
                after: faultPRNG.pickLogUniform(Self.quickestRestart...plan.lease)
            )
        }
        schedule(.recoveryTrialRound, after: roundDuration)
    }
}
