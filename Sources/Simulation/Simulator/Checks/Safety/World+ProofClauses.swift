// SPDX-License-Identifier: Apache-2.0

import Election
import Paxos

// The clauses of `Tests/Formal/Proof/invariant.py`, checked on the real replicas under the same names.
// Two leaders need many accidents in a row, but the first accident already breaks a clause.

extension World {
    func checkProofClauses(
        on host: Int,
        _ process: DaemonProcess,
        _ input: Input,
        _ transcript: Effects
    ) {
        guard !hasCopiedDisks else { return }
        let node = hosts[host].node
        let state = process.inspect { $0.voterState }
        let cluster = clusterIndex(of: state.newest)
        if case .received(let message, let sender, _) = input {
            checkCountedReply(message.body, from: sender, to: host, process, in: cluster)
        }
        for envelope in transcript.messages {
            switch envelope.message.body {
            case .promise(let reply): reportsAreHighest(reply.promise, of: node, in: cluster)
            case .accept(let request):
                proposalsArePrepared(request.accept, in: cluster)
                overruledCannotWin(request.accept, in: cluster)
            case .release(let release): heldIsNotVoid(release.ballot, on: host, process)
            default: break
            }
            if envelope.to == node {
                checkCountedReply(envelope.message.body, from: node, to: host, process, in: cluster)
            }
        }
        // A single voter releases its ballot without a message.
        heldIsNotVoid(state.released, on: host, process)
        grantsBind(host, state)
        if let decree = state.newest, decree.leader == node, !hosts[host].runsFirstRelease,
            !histories[cluster].votes(in: decree.slot + 1).isEmpty,
            process.inspect({ $0.renewedLeaseEnd(by: decree) }) > localTime(on: host)
        {
            pageIsBacked(by: decree, ballots: process.inspect { $0.proposers }.map(\.ballot))
        }
    }

    /// Checks what a proposer has made of a voter's reply.
    private func checkCountedReply(
        _ reply: Message.Body,
        from voter: NodeID,
        to host: Int,
        _ process: DaemonProcess,
        in cluster: Int
    ) {
        switch reply {
        case .promise(let reply):
            for proposer in process.inspect({ $0.proposers }) {
                clearMeansNoVote(proposer, of: voter, for: reply.promise.slot, in: cluster)
            }
        case .ack, .accepted: recordCountedGrants(of: voter, by: host, process, in: cluster)
        default: break
        }
    }

    // Ballots, promises and proposals.

    /// No host takes a ballot twice.
    /// R3, ballots. The clause `one_value` rests on this.
    func ballotsAreNew(_ ballot: Ballot) {
        if let last = history.takenBallots[ballot.owner], last >= ballot {
            violate(.ballotsAreNew, "\(ballot.owner) takes \(ballot) after \(last)")
        }
        history.takenBallots[ballot.owner] = ballot
    }

    /// A promise that counts as empty hides no older vote.
    /// R14, who leads. This asks the proposer's own `isClear`, even after the slot is chosen.
    func clearMeansNoVote(
        _ proposer: Proposer<Decree>,
        of voter: NodeID,
        for slot: Slot,
        in cluster: Int
    ) {
        guard proposer.isClear(for: slot, by: Quorum(of: [voter])),
            let vote = histories[cluster].highestVote(of: voter, in: slot, below: proposer.ballot)
        else { return }
        violate(
            .clearMeansNoVote,
            "\(proposer.ballot) counts \(voter) as clear for slot \(slot), where it accepted \(vote)"
        )
    }

    /// A promise reports the highest vote in its slot.
    /// R9, Prepare.
    func reportsAreHighest(_ promise: Promise<Decree>, of voter: NodeID, in cluster: Int) {
        let reported = promise.accepted?.ballot ?? .zero
        let vote = histories[cluster].highestVote(
            of: voter,
            in: promise.slot,
            below: promise.ballot
        )
        guard let vote, vote > reported else { return }
        violate(
            .reportsAreHighest,
            "\(voter) reports \(reported) for slot \(promise.slot), and has accepted \(vote)"
        )
    }

    /// A majority has promised the ballot of each proposal, and all founders that of the first one.
    /// R10; R13, proposing.
    func proposalsArePrepared(_ accept: Accept<Decree>, in cluster: Int) {
        let previous = histories[cluster].chosen(accept.slot - 1)
        let asked = previous?.quorum.voters ?? accept.value.state.members.map(\.id)
        let missing = asked.filter { highestPromise(of: $0, seenBy: accept) < accept.ballot }
        let isPrepared = previous == nil ? missing.isEmpty : missing.count * 2 < asked.count
        guard !isPrepared else { return }
        violate(
            .proposalsArePrepared,
            "\(accept.ballot) proposes slot \(accept.slot) without the promises of \(missing)"
        )
    }

    /// When a value is proposed, no other value of a lower ballot is chosen, or can still be chosen.
    /// R13, proposing.
    func overruledCannotWin(_ accept: Accept<Decree>, in cluster: Int) {
        for vote in histories[cluster].votes(in: accept.slot)
        where vote.ballot < accept.ballot && vote.decree.id != accept.value.id {
            let voters = (histories[cluster].chosen(accept.slot - 1) ?? vote.decree).quorum.voters
            let willing = voters.filter {
                vote.voters.contains($0) || highestPromise(of: $0, seenBy: accept) <= vote.ballot
            }
            guard willing.count * 2 > voters.count else { continue }
            violate(
                .overruledCannotWin,
                "\(accept.ballot) proposes another value for slot \(accept.slot) than "
                    + "\(vote.ballot), which \(willing) can choose"
            )
        }
    }

    /// The highest ballot that a node has promised to another host, or to itself by taking it.
    private func highestPromise(of node: NodeID, seenBy accept: Accept<Decree>) -> Ballot {
        let taken = node == accept.ballot.owner ? accept.ballot : history.takenBallots[node]
        return max(history.promisedBallots[node] ?? .zero, taken ?? .zero)
    }

    // The newest decree.

    /// A host leads only by the newest decree, and no older ballot can choose the next one.
    /// R14, who leads.
    func pageIsBacked(by decree: Decree, ballots: [Ballot]) {
        let cluster = clusterIndex(of: decree)
        let nextSlot = decree.slot + 1
        let isClear = ballots.contains { ballot in
            decree.quorum.isMet {
                histories[cluster].highestVote(of: $0, in: nextSlot, below: ballot) == nil
            }
        }
        if isClear, histories[cluster].announcedSlot < nextSlot { return }
        violate(
            .pageIsBacked,
            "\(decree.leader) leads by slot \(decree.slot) under \(ballots), and slot \(nextSlot) may "
                + "be chosen"
        )
    }

    /// A decree counts as known from its first message, because the proposer's page is withdrawn by then.
    func recordAnnouncement(of slot: Slot, in cluster: Int) {
        guard slot > histories[cluster].announcedSlot else { return }
        histories[cluster].announcedSlot = slot
        for host in hosts.indices { newestDecreeNamesTheLeader(on: host) }
    }

    /// Only the leader of the newest known decree leads.
    /// R12, chosen.
    func newestDecreeNamesTheLeader(on host: Int) {
        guard leads(host), !hosts[host].runsFirstRelease, let shown = hosts[host].page.decree else {
            return
        }
        let cluster = clusterIndex(of: shown)
        guard let newest = histories[cluster].chosen(histories[cluster].announcedSlot),
            newest.epoch > shown.epoch
        else { return }
        violate(
            .newestDecreeNamesTheLeader,
            "\(hosts[host].node) leads in epoch \(shown.epoch), and slot \(newest.slot) is \(newest.synopsis)"
        )
    }
}
