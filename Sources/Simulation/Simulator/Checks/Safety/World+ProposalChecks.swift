// SPDX-License-Identifier: Apache-2.0

import ElectTypes
import Election
import Paxos
import RecordFormat

extension World {
    /// A leader names only a successor that has reported the newest decree within two heartbeats.
    func successorsAreLive(_ host: Int, proposing new: Decree, after old: Decree) {
        guard old.leader == hosts[host].node, new.leader != old.leader else { return }
        if let report = hosts[host].process?.reports[new.leader], report.slot >= old.slot,
            local(host) - report.at <= old.state.settings.heartbeat * 2
        {
            return
        }
        violate("successorsAreLive", "\(old.leader) names \(new.leader), which may be dead")
    }
}

// No host changes the voters, not even by force, unless a majority of the new ones has reported the
// newest decree within two heartbeats (hazard 7):
//
//     slot 7   voters n1 n2 n3          n3 ── ack: holds 7 ──▶ n1
//     slot 8   voters n1 n3 n4          made by n1: itself and n3 are two of three
//
// The check uses only what the proposer has heard: no host knows whether these voters are still up.

/// The highest stored slot that a node has reported, and when it last reported.
struct Report: Hashable {
    var slot: Slot
    var at: Instant
}

extension World {
    /// Before a change of the voters, a majority of the new ones has reported that it holds the
    /// newest decree.
    /// Checks when the decree is proposed, not when the proposer's disk lets its messages go. A
    /// recovered value is exempt, because it must not change (R13, proposing).
    func newVotersAnswer(_ host: Int, _ said: Effects) {
        let proposals = said.messages.lazy.compactMap { envelope in
            if case .accept(let request) = envelope.message.body {
                request.accept.value
            } else {
                nil
            }
        }
        guard let value = proposals.first, let process = hosts[host].process,
            process.made != value.id,
            let before = histories[cluster(of: value)].chosen(value.slot - 1)
        else { return }
        process.made = value.id
        guard !histories[cluster(of: value)].knows(value.id) else { return }
        successorsAreLive(host, proposing: value, after: before)
        guard value.quorum != before.quorum else { return }
        let now = local(host)
        let node = hosts[host].node
        let window = before.state.settings.heartbeat * 2
        let isAnswered = value.quorum.isMet { voter in
            voter == node
                || process.reports[voter].map { $0.slot >= before.slot && now - $0.at <= window }
                    ?? false
        }
        if isAnswered { return }
        violate(
            "newVotersAnswer",
            "\(node) makes slot \(value.slot) (\(value.state.cause)), and has not heard lately of a "
                + "majority of \(value.quorum.voters) that they hold slot \(before.slot)"
        )
    }
}
