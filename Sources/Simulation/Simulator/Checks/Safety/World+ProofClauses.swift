// SPDX-License-Identifier: Apache-2.0

import Election
import Paxos

extension World {
    /// `said` includes messages that wait for the disk, and those of the host to itself.
    func checkInvariant(_ host: Int, _ process: Process, _ input: Input, _ said: Effects) {
        guard !hasCopies else { return }
        let node = hosts[host].node
        let state = process.inspect { $0.voterState }
        let own = cluster(of: state.newest)
        if case .received(let message, let sender, _) = input {
            checkCounted(message.body, of: sender, by: host, process, in: own)
        }
        for envelope in said.messages {
            switch envelope.message.body {
            case .promise(let reply): reportsAreHighest(reply.promise, of: node, in: own)
            case .accept(let request):
                proposalsArePrepared(request.accept, in: own)
                overruledCannotWin(request.accept, in: own)
            case .release(let release): heldIsNotVoid(release.ballot, on: host, process)
            default: break
            }
            if envelope.to == node {
                checkCounted(envelope.message.body, of: node, by: host, process, in: own)
            }
        }
        // A single voter sends no Release.
        heldIsNotVoid(state.released, on: host, process)
        grantsBind(host, state)
        if let decree = state.newest, decree.leader == node, !hosts[host].countsByDrift,
            !histories[own].votes(in: decree.slot + 1).isEmpty,
            process.inspect({ $0.renewedLeaseEnd(by: decree) }) > local(host)
        {
            pageIsBacked(by: decree, process.inspect { $0.proposers }.map(\.ballot))
        }
    }

    // Promises and proposals.

    /// A promise that counts as empty hides no older vote.
    /// R14, who leads. This asks the proposer's own `isClear`, even after the slot is chosen.
    func clearMeansNoVote(
        _ proposer: Proposer<Decree>,
        of voter: NodeID,
        for slot: Slot,
        in own: Int
    ) {
        guard proposer.isClear(for: slot, by: Quorum(of: [voter])),
            let vote = histories[own].highestVote(of: voter, in: slot, below: proposer.ballot)
        else { return }
        violate(
            "clearMeansNoVote",
            "\(proposer.ballot) counts \(voter) as clear for slot \(slot), where it accepted \(vote)"
        )
    }

    /// A promise reports the highest vote in its slot.
    /// R9, Prepare.
    func reportsAreHighest(_ promise: Promise<Decree>, of voter: NodeID, in own: Int) {
        let reported = promise.accepted?.ballot ?? .zero
        let vote = histories[own].highestVote(of: voter, in: promise.slot, below: promise.ballot)
        guard let vote, vote > reported else { return }
        violate(
            "reportsAreHighest",
            "\(voter) reports \(reported) for slot \(promise.slot), and has accepted \(vote)"
        )
    }

    /// A majority has promised the ballot of each proposal.
    /// R10, founding; R13, proposing.
    func proposalsArePrepared(_ accept: Accept<Decree>, in own: Int) {
        let before = histories[own].chosen(accept.slot - 1)
        let asked = before?.quorum.voters ?? accept.value.state.members.map(\.id)
        let missing = asked.filter { promised(by: $0, to: accept) < accept.ballot }
        guard before == nil ? !missing.isEmpty : missing.count * 2 >= asked.count else { return }
        violate(
            "proposalsArePrepared",
            "\(accept.ballot) proposes slot \(accept.slot) without the promises of \(missing)"
        )
    }

    /// R13: no other value of a lower ballot is chosen, or can still be chosen.
    func overruledCannotWin(_ accept: Accept<Decree>, in own: Int) {
        for vote in histories[own].votes(in: accept.slot)
        where vote.ballot < accept.ballot && vote.decree.id != accept.value.id {
            let voters = (histories[own].chosen(accept.slot - 1) ?? vote.decree).quorum.voters
            let willing = voters.filter {
                vote.voters.contains($0) || promised(by: $0, to: accept) <= vote.ballot
            }
            guard willing.count * 2 > voters.count else { continue }
            violate(
                "overruledCannotWin",
                "\(accept.ballot) proposes another value for slot \(accept.slot) than "
                    + "\(vote.ballot), which \(willing) can choose"
            )
        }
    }

    /// The highest ballot that a node has promised to another host, or to itself.
    func promised(by node: NodeID, to accept: Accept<Decree>) -> Ballot {
        let own = node == accept.ballot.owner ? accept.ballot : history.taken[node]
        return max(history.word(of: node), own ?? .zero)
    }

    /// No host takes a ballot twice.
    /// R3, ballots. The clause `one_value` rests on this.
    func ballotsAreNew(_ ballot: Ballot) {
        if let last = history.taken[ballot.owner], last >= ballot {
            violate("ballotsAreNew", "\(ballot.owner) takes \(ballot) after \(last)")
        }
        history.taken.set(ballot, of: ballot.owner)
    }

    // The newest decree.

    /// R14: a run leads only by the newest decree, and no older ballot can choose the next one.
    func pageIsBacked(by decree: Decree, _ ballots: [Ballot]) {
        let own = cluster(of: decree)
        let next = decree.slot + 1
        let isClear = ballots.contains { ballot in
            decree.quorum.isMet {
                histories[own].highestVote(of: $0, in: next, below: ballot) == nil
            }
        }
        if isClear, histories[own].announced < next { return }
        violate(
            "pageIsBacked",
            "\(decree.leader) leads by slot \(decree.slot) under \(ballots), and slot \(next) may "
                + "be chosen"
        )
    }

    /// A decree counts from its first message, because the proposer's page is withdrawn by then.
    func announce(_ slot: Slot, in own: Int) {
        guard slot > histories[own].announced else { return }
        histories[own].announced = slot
        for host in hosts.indices { newestDecreeNamesTheLeader(host) }
    }

    /// Only the leader of the newest known decree leads.
    /// R12, chosen.
    func newestDecreeNamesTheLeader(_ host: Int) {
        guard leads(host), !hosts[host].countsByDrift, let shown = hosts[host].page.decree else {
            return
        }
        let own = cluster(of: shown)
        guard let newest = histories[own].chosen(histories[own].announced),
            newest.epoch > shown.epoch
        else { return }
        violate(
            "newestDecreeNamesTheLeader",
            "\(hosts[host].node) leads in epoch \(shown.epoch), and slot \(newest.slot) is "
                + GlobalHistory.text(newest)
        )
    }
}
