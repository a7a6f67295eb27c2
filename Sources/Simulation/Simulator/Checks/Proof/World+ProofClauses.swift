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
}
