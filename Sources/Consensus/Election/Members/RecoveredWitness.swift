// SPDX-License-Identifier: Apache-2.0

import JobTypes
import Paxos

// A cluster needs a leader to admit hosts, so a witness that is recovered must lead at first
// (R25, recovery). It becomes a voter that waits for the role of a witness, and gets it back in
// three decrees:
//
//      witness   leads alone ───────────────── hands over ────────── is a witness again
//      server                joins ── votes ──            ── leads ──
//
// The server's vote comes from `AutomaticVoters.swift`, which would otherwise wait for two hosts.

extension MemberEntry {
    /// Whether this member may lead only because it has run `electctl recover` as a witness.
    package var isRecoveredWitness: Bool { role == .voter && asked == .witness }
}

extension ClusterState {
    /// This state with a recovered witness as a witness again; nil until another host leads. The
    /// voters stay the same.
    var restoringWitness: ClusterState? {
        let index = members.firstIndex { $0.isRecoveredWitness && $0.id != leader }
        guard let index else { return nil }
        var state = self
        state.promote(index)
        state.cause = .settings
        return state
    }
}

extension Replica {
    /// The hand-over of a recovered witness. Like a `transfer` without `--force`, it goes neither to
    /// a host that would leave the job down, nor to one that would hand over again.
    func moveFromWitness(to candidates: [NodeID]) -> Move? {
        let ranking = ranking()
        guard let best = ranking.best(among: candidates),
            ranking.objection(to: best, isNamed: false, rivals: [me], mayWait: false) == nil
        else { return nil }
        return Move(successor: best, reason: .witness)
    }
}
