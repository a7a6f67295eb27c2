// SPDX-License-Identifier: Apache-2.0

import Election
import Paxos

/// A rare situation that a rule exists for. Seeds that never reach it say nothing about that rule, so
/// `electsim run --situations` counts how many do.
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
    /// Must be called before the replica gets the input.
    func countSituations(on host: Int, _ process: DaemonProcess, before input: Input) {
        if case .started(let recovered) = input {
            count(.inheritedLease, if: recovered.inherited != nil)
        }
        guard case .received(let message, let sender, _) = input, foreignSender == nil else {
            return
        }
        let cluster = clusterIndex(named: message.cluster)
        switch message.body {
        case .ack(let ack):
            let olderProposers = process.inspect { $0.proposers }.dropLast()
            count(
                .olderBallot,
                if: ack.lease > .zero && olderProposers.contains { $0.ballot == ack.ballot }
            )
        case .promise(let reply):
            countProposerSituations(process, reply.promise, from: sender, in: cluster)
        default:
            countVoterSituations(on: host, process.inspect { $0.voterState }, message, in: cluster)
        }
    }

    /// Must be called before a running daemon loses power.
    func countPowerLoss(on host: Int) {
        guard let process = hosts[host].process, let record = hosts[host].record else { return }
        count(.lostPromise, if: process.inspect { $0.voterState }.promised > record.promised)
    }

    private func countProposerSituations(
        _ process: DaemonProcess,
        _ promise: Promise<Decree>,
        from voter: NodeID,
        in cluster: Int
    ) {
        guard let reported = promise.accepted?.ballot,
            let proposer = process.inspect({ $0.proposers }).first(where: {
                $0.ballot == promise.ballot
            }),
            !proposer.hasPromise(of: voter, for: promise.slot)
        else { return }
        let olderVote = histories[cluster].highestVote(
            of: voter,
            in: promise.slot,
            below: promise.ballot
        )
        count(reported == promise.ballot ? .hiddenValue : .report, if: olderVote != nil)
    }

    private func countVoterSituations(
        on host: Int,
        _ voter: VoterState,
        _ message: Message,
        in cluster: Int
    ) {
        let time = localTime(on: host)
        let slot = voter.newest?.slot ?? 0
        let promised = voter.promised
        switch message.body {
        case .prepare(let request) where message.slot == slot:
            let ballot = request.prepare.ballot
            let values = Set(histories[cluster].votes(in: slot + 1).map(\.decree.id))
            countRequestSituations(voter, ballot, at: time)
            count(
                .rivalFounders,
                if: voter.newest == nil && promised > .zero && promised.owner != ballot.owner
            )
            count(.rivalValues, if: values.count > 1)
        case .prepare: count(.latePrepare, if: message.slot < slot)
        case .accept(let request) where message.slot == slot:
            countRequestSituations(voter, request.accept.ballot, at: time)
            count(.lateAccept, if: request.accept.ballot < promised)
        case .heartbeat(let heartbeat) where message.slot == slot:
            countRequestSituations(voter, heartbeat.ballot, at: time)
            count(.futureVoter, if: heartbeat.isForFutureVoter)
            count(.lateHeartbeat, if: heartbeat.ballot < promised)
            count(
                .shorterGrant,
                if: time + heartbeat.lease < voter.grantUntil && heartbeat.ballot == promised
            )
        case .release(let release):
            let isBound = voter.grantUntil > time && voter.grantedTo == release.ballot.owner
            count(.lateRelease, if: isBound && release.ballot < promised)
        case .decided(let decree) where decree.slot > slot:
            if let known = voter.newest {
                countLearnerSituations(hosts[host].node, learning: decree, after: known)
            }
        default: break
        }
    }

    /// The situations of any request that asks a voter to serve a ballot.
    private func countRequestSituations(_ voter: VoterState, _ ballot: Ballot, at time: Instant) {
        count(.releasedBallot, if: ballot == voter.released)
        guard ballot.owner != voter.promised.owner, ballot > voter.promised else { return }
        count(.holdOff, if: voter.holdoffUntil > time && voter.grantUntil <= time)
        count(.guarded, if: voter.grantUntil > time && voter.holdoffUntil <= time)
    }

    private func countLearnerSituations(_ node: NodeID, learning new: Decree, after old: Decree) {
        let isNextSlot = new.slot == old.slot + 1
        let allVoters = Set(old.quorum.voters + new.quorum.voters)
        count(.jump, if: !isNextSlot)
        count(
            .disjointMajorities,
            if: isNextSlot && old.quorum.needed + new.quorum.needed <= allVoters.count
        )
        count(.removedVoter, if: old.quorum.contains(node) && new.state.member(node) == nil)
    }

    private func count(_ situation: Situation, if occurs: Bool) {
        if occurs { situations.insert(situation) }
    }
}
