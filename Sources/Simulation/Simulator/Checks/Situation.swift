// SPDX-License-Identifier: Apache-2.0

import Election
import Paxos

/// A rare situation that a rule exists for. Seeds that never reach it say nothing about that rule.
package enum Situation: String, CaseIterable, Sendable {
    case lostPromise = "R4   a host loses power before its promise is on disk"
    case jump = "R6   a host skips a slot"
    case holdOff = "R7   only the hold-off keeps a voter from serving a node"
    case guarded = "R8   only a grant keeps a voter from serving a node"
    case latePrepare = "R9   a Prepare arrives for a decided slot"
    case rivalFounders = "R10  a founder is asked by a second candidate"
    case lateAccept = "R11  an Accept arrives below the promise"
    case report = "R13  a promise reports a value of an older ballot"
    case rivalValues = "R13  a candidate asks for a slot that has two accepted values"
    case disjointMajorities = "R14  majorities of the old and the new voters need not meet"
    case hiddenValue = "R14  a promise reports its own ballot, which hides an older value"
    case olderBallot = "R14  a grant arrives for the older of two ballots of a leader"
    case inheritedLease = "R14  a run inherits a lease"
    case lateHeartbeat = "R15  a heartbeat arrives below the promise"
    case shorterGrant = "R15  a heartbeat asks for less than the rest of a grant"
    case lateRelease = "R18  a Release arrives during a grant for a later ballot"
    case releasedBallot = "R18  a request arrives after the Release of its ballot"
    case removedVoter = "R22  a voter learns of its removal"
    case futureVoter = "R24  a future voter is asked for a grant"
}

extension World {
    /// Called before the replica gets the input.
    func countSituations(_ host: Int, _ process: Process, _ input: Input) {
        if case .started(let recovered) = input {
            countSituation(.inheritedLease, recovered.inherited != nil)
        }
        guard case .received(let message, let sender, _) = input, mustRefuse == nil else { return }
        let own = cluster(named: message.cluster)
        switch message.body {
        case .ack(let ack):
            let older = process.inspect { $0.proposers }.dropLast()
            countSituation(
                .olderBallot,
                ack.lease > .zero && older.contains { $0.ballot == ack.ballot }
            )
        case .promise(let reply):
            let ballot = reply.promise.ballot
            let slot = reply.promise.slot
            guard let reported = reply.promise.accepted?.ballot,
                let proposer = process.inspect({ $0.proposers }).first(where: {
                    $0.ballot == ballot
                }),
                !proposer.hasPromise(of: sender, for: slot)
            else { return }
            let older = histories[own].highestVote(of: sender, in: slot, below: ballot)
            countSituation(reported == ballot ? .hiddenValue : .report, older != nil)
        default: countSituations(host, process.inspect { $0.voterState }, message, in: own)
        }
    }

    private func countSituations(
        _ host: Int,
        _ voter: VoterState,
        _ message: Message,
        in own: Int
    ) {
        let now = local(host)
        let slot = voter.newest?.slot ?? 0
        let promised = voter.promised
        switch message.body {
        case .prepare(let request) where message.slot == slot:
            let ballot = request.prepare.ballot
            let votes = histories[own].votes(in: slot + 1)
            countGuardSituations(voter, ballot, at: now)
            countSituation(
                .rivalFounders,
                slot == 0 && promised > .zero && promised.owner != ballot.owner
            )
            countSituation(.rivalValues, votes.contains { $0.decree.id != votes[0].decree.id })
        case .prepare: countSituation(.latePrepare, message.slot < slot)
        case .accept(let request) where message.slot == slot:
            countGuardSituations(voter, request.accept.ballot, at: now)
            countSituation(.lateAccept, request.accept.ballot < promised)
        case .heartbeat(let heartbeat) where message.slot == slot:
            countGuardSituations(voter, heartbeat.ballot, at: now)
            countSituation(.futureVoter, heartbeat.isForFutureVoter)
            countSituation(.lateHeartbeat, heartbeat.ballot < promised)
            countSituation(
                .shorterGrant,
                now + heartbeat.lease < voter.grantUntil && heartbeat.ballot == promised
            )
        case .release(let release):
            let isBound = voter.grantUntil > now && voter.grantedTo == release.ballot.owner
            countSituation(.lateRelease, isBound && release.ballot < promised)
        case .decided(let decree) where decree.slot > slot:
            guard let old = voter.newest?.quorum else { return }
            let node = hosts[host].node
            let all = Set(old.voters + decree.quorum.voters)
            countSituation(.jump, decree.slot > slot + 1)
            countSituation(
                .disjointMajorities,
                decree.slot == slot + 1 && old.needed + decree.quorum.needed <= all.count
            )
            countSituation(.removedVoter, old.contains(node) && decree.state.member(node) == nil)
        default: break
        }
    }

    private func countGuardSituations(
        _ voter: VoterState,
        _ ballot: Ballot,
        at now: Instant
    ) {
        countSituation(.releasedBallot, ballot == voter.released)
        guard ballot.owner != voter.promised.owner, ballot > voter.promised else { return }
        countSituation(.holdOff, voter.holdoffUntil > now && voter.grantUntil <= now)
        countSituation(.guarded, voter.grantUntil > now && voter.holdoffUntil <= now)
    }

    func countPowerLoss(_ host: Int) {
        guard let process = hosts[host].process, let disk = hosts[host].memory else { return }
        countSituation(
            .lostPromise,
            process.inspect { $0.voterState }.promised > disk.record.promised
        )
    }

    private func countSituation(_ situation: Situation, _ occurs: Bool) {
        if occurs { situations.insert(situation) }
    }
}
