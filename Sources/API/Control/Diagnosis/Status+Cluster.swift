// SPDX-License-Identifier: Apache-2.0

// What follows from the members of a status, for the daemon's rules and for the commands.

import ElectTypes

extension Status {
    /// Whether the cluster still lists a former identity of this host, as after a reinstallation. A
    /// host always reaches itself, so an unreachable member with its name must be that identity.
    package var awaitsReadmission: Bool {
        members.contains { $0.name == selfName && !$0.reachable }
    }

    /// The servers and witnesses that `electctl recover` has kept, and whose hosts have yet to join.
    /// A host that has joined since, and went down before it got its vote, looks the same.
    package var keptByRecovery: [String] {
        // Only a recovery raises the upper half of the epoch.
        guard answer.epoch > UInt32.max else { return [] }
        return members.filter { !$0.up && $0.role == .observer && $0.waitsFor != nil }.map(\.name)
    }

    /// This host's entry, if the cluster has marked it as down. Every start passes through that state.
    package var ownEntryIfDown: Member? {
        members.first { $0.name == selfName && $0.condition == .returning }
    }

    /// How many hosts may fail, whichever they are: a majority and a leader must remain.
    package var spare: Int {
        let usable: [Member] = members.filter { !unwritable.contains($0.name) }
        let leaders = usable.count { $0.mayLead && $0.condition == .answering }
        let ownLostVote = usable.count { $0.role != .observer && $0 == ownEntryIfDown }
        return max(0, min(workingVoters - ownLostVote - quorum.needed, leaders - 1))
    }

    /// How many voters answer, and can also store a vote.
    package var workingVoters: Int {
        quorum.reachable - members.count { $0.role != .observer && unwritable.contains($0.name) }
    }

    /// The end of a message about a lost voter.
    package var risk: String { spare == 0 ? ", so no other host may fail" : "" }

    package var waitingObservers: [Member] {
        members.filter { $0.up && $0.role == .observer && $0.waitsFor != nil }
    }

    /// A witness that may lead only because it was recovered. Nobody should install the job there.
    package var recoveredWitness: Member? {
        members.first { $0.role == .voter && $0.waitsFor == .witness }
    }

    /// What to do while a recovered witness leads; nil in any other cluster.
    package var recoveredWitnessRemedy: String? {
        guard let witness = recoveredWitness, witness.name == answer.leader else { return nil }
        guard quorum.voters == 1 else {
            return "wait until this witness has handed over; if this lasts, run "
                + "\(command: "electctl transfer")"
        }
        let server = waitingObservers.first { $0.waitsFor == .voter && $0.priority > 0 }
        guard let server = server?.name else {
            return "run \(command: "electctl token") on \(witness.name), and "
                + "\(command: "electctl join") on a server, which then takes over from this witness"
        }
        return "wait until \(server) has a vote; if this lasts, run "
            + "\(command: "electctl set \(server) role=voter")"
    }
}
