// SPDX-License-Identifier: Apache-2.0

import Election
import Paxos

// Recognizes each `Situation` from the state of a replica and the input that it is about to get.

extension World {
    /// Counts the situations that an input creates. Must be called before the replica gets the
    /// input.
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

    /// Counts a promise that is not yet on disk. Must be called before the host loses power.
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
        guard let reported = promise.accepted?.ballot else { return }
        let proposers = process.inspect { $0.proposers }
        guard let proposer = proposers.first(where: { $0.ballot == promise.ballot }),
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
        count(.sticky, if: voter.grantUntil > time && voter.holdoffUntil <= time)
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
