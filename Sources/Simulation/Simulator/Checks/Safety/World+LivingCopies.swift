// SPDX-License-Identifier: Apache-2.0

import Election
import Paxos

// A host and a copy of its disk can run side by side for a while, but they must be found in the end
// (R23, copies and old images).

extension World {
    /// At the end of a world, an original and its copy do not both vote.
    ///
    /// The rule promises only that a peer notices the copy if it hears both hosts. So this is
    /// checked only if both may become candidates, and all voters that they would ask can answer.
    func livingCopiesAreFound() {
        for copy in hosts where copy.stateOwner != copy.index {
            let original = hosts[copy.stateOwner]
            guard original.node == copy.node, canCanvassAllVoters(original),
                canCanvassAllVoters(copy)
            else {
                continue
            }
            violate(
                .livingCopiesAreFound,
                "\(hostLabel(original.index)) and its copy both vote; \(hostSummary)"
            )
        }
    }

    /// Whether the host may become a candidate, and has other voters, all of which would answer it.
    private func canCanvassAllVoters(_ host: Host) -> Bool {
        guard host.stillVotes, let decree = host.record?.decided,
            decree.state.member(host.node)?.mayLead == true
        else { return false }
        let otherVoters = decree.quorum.voters.filter { $0 != host.node }
        return !otherVoters.isEmpty && otherVoters.allSatisfy { wouldAnswer($0, to: host.index) }
    }

    /// Whether the voter still votes, has no copy itself, is in the host's cluster, and can be
    /// found by the host.
    private func wouldAnswer(_ voter: NodeID, to host: Int) -> Bool {
        let instances = hosts.filter { $0.node == voter }
        guard instances.count == 1, let peer = instances.first else { return false }
        return peer.stillVotes && peer.stateOwner == peer.index
            && clusterIndex(of: peer.index) == clusterIndex(of: host)
            && (peer.hasFirstAddress || hasStoredAddress(of: peer.index, on: host))
    }
}

extension Host {
    /// Whether the daemon runs, and has not been told to stop voting.
    fileprivate var stillVotes: Bool {
        guard let process else { return false }
        return process.isStarted && !process.mustNotVote
    }
}
