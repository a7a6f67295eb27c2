// SPDX-License-Identifier: Apache-2.0

import Election
import Paxos

// A host changes the voters or names a successor only if the hosts that must take over have
// reported the newest decree within two heartbeats. That holds even for a forced command (hazard 7
// in `Sources/PROTOCOL.md`). For example, n1 may make slot 8 here:
//
//     slot 7   voters n1 n2 n3     n3 ── ack: "I hold slot 7" ──▶ n1
//     slot 8   voters n1 n3 n4     n1 and n3 are a majority of the new voters
//
// The checks use only what the proposer has received, because no host knows who is still up.

extension World {
    /// Checks a decree in the step that proposes it, because the reports may be older by the time
    /// that the Accept has waited for the disk. A value that was recovered from an earlier ballot
    /// is exempt, because the proposer must not change it (R13, proposing).
    func checkNewProposal(of host: Int, in transcript: Effects) {
        guard let proposal = firstProposal(in: transcript), let process = hosts[host].process,
            process.lastProposal != proposal.id
        else { return }
        let cluster = clusterIndex(of: proposal)
        guard let previous = histories[cluster].chosen(proposal.slot - 1) else { return }
        process.lastProposal = proposal.id
        guard !histories[cluster].wasProposed(proposal.id) else { return }
        successorsAreLive(in: proposal, after: previous, proposedBy: host)
        newVotersAnswer(in: proposal, after: previous, proposedBy: host)
    }

    private func firstProposal(in transcript: Effects) -> Decree? {
        for envelope in transcript.messages {
            if case .accept(let request) = envelope.message.body { return request.accept.value }
        }
        return nil
    }

    /// A leader names only a successor that has recently reported the newest decree.
    private func successorsAreLive(
        in proposal: Decree,
        after previous: Decree,
        proposedBy host: Int
    ) {
        guard previous.leader == hosts[host].node, proposal.leader != previous.leader,
            !hasRecentlyReported(previous, by: proposal.leader, to: host)
        else { return }
        violate(
            .successorsAreLive,
            "\(previous.leader) names \(proposal.leader), which may be dead"
        )
    }

    /// Before a change of the voters, a majority of the new ones has recently reported the newest
    /// decree.
    private func newVotersAnswer(in proposal: Decree, after previous: Decree, proposedBy host: Int)
    {
        let node = hosts[host].node
        guard proposal.quorum != previous.quorum else { return }
        let hasLiveMajority = proposal.quorum.isMet { voter in
            voter == node || hasRecentlyReported(previous, by: voter, to: host)
        }
        guard !hasLiveMajority else { return }
        violate(
            .newVotersAnswer,
            "\(node) makes slot \(proposal.slot) (\(proposal.state.cause)), and has not heard lately of a "
                + "majority of \(proposal.quorum.voters) that they hold slot \(previous.slot)"
        )
    }

    private func hasRecentlyReported(_ decree: Decree, by node: NodeID, to host: Int) -> Bool {
        guard let report = hosts[host].process?.slotReports[node] else { return false }
        let livenessWindow = decree.state.settings.heartbeat * 2
        return report.slot >= decree.slot
            && localTime(on: host) - report.receivedAt <= livenessWindow
    }
}
