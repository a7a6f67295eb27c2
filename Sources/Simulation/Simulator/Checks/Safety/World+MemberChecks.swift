// SPDX-License-Identifier: Apache-2.0

import ElectTypes
import Election
import Paxos
import RecordFormat

// What every change of the members must respect, in every world.

extension World {
    /// Checks the members of a newly chosen decree. The leader's automatic changes and an
    /// operator's commands have different limits. A forced command only has to leave the leader
    /// marked as up.
    func checkMembers(of new: Decree, after old: Decree) {
        leadersCountAsUp(in: new)
        let isAutomatic = new.state.lastRequest == old.state.lastRequest
        if isAutomatic {
            permanentVotesStay(in: new, after: old)
            checkEphemeralVoters(in: new, after: old)
        } else if let id = new.state.lastRequest, commands[id]?.ask.force == false {
            majoritiesCanLead(in: new, after: old)
        }
    }

    /// No decree marks its own leader as down.
    private func leadersCountAsUp(in decree: Decree) {
        guard decree.state.member(decree.leader)?.isUp == false else { return }
        violate(.leadersCountAsUp, "by slot \(decree.slot), \(decree.leader) leads and is down")
    }

    /// No automatic change removes or demotes a permanent host, or leaves fewer than three voters
    /// where there were three. A recovered witness only gets back the role that it waits for.
    private func permanentVotesStay(in new: Decree, after old: Decree) {
        for member in old.state.members where !member.isEphemeral {
            let newRole = new.state.member(named: member.id.name)?.role
            let isPromotion = newRole != nil && !member.role.votes
            let isWitnessAgain = newRole == .witness && member.asked == .witness
            guard newRole != member.role, !isPromotion, !isWitnessAgain else { continue }
            violate(.permanentVotesStay, "\(member.id) loses its role in slot \(new.slot)")
        }
        let count = new.quorum.voters.count
        if count < min(Quorum.smallestFaultTolerantSize, old.quorum.voters.count) {
            violate(.permanentVotesStay, "slot \(new.slot) leaves \(count) voters")
        }
    }

    /// No automatic change raises the majority of a fault-tolerant cluster for an ephemeral member,
    /// which may vanish at any time. This is a part of `votesReachTheLiving`.
    private func checkEphemeralVoters(in new: Decree, after old: Decree) {
        guard old.quorum.voters.count >= Quorum.smallestFaultTolerantSize,
            new.quorum.needed > old.quorum.needed
        else { return }
        for member in new.state.members
        where member.isEphemeral && member.role.votes && !old.quorum.contains(member.id) {
            violate(
                .votesReachTheLiving,
                "with the ephemeral \(member.id), slot \(new.slot) needs \(new.quorum.needed) votes"
            )
        }
    }

    /// An unforced command does not reduce the candidates for leader to one, if the failure of that
    /// host would leave a majority that is up but has no host that may lead.
    private func majoritiesCanLead(in new: Decree, after old: Decree) {
        func candidateCount(_ decree: Decree) -> Int {
            decree.state.members.count { $0.mayLead && $0.isUp }
        }
        let hasMajorityWithoutCandidate = new.quorum.isMet { voter in
            guard let member = new.state.member(voter) else { return false }
            return member.isUp && !member.mayLead
        }
        guard candidateCount(old) > 1, candidateCount(new) == 1, hasMajorityWithoutCandidate else {
            return
        }
        violate(.majoritiesCanLead, "by slot \(new.slot), only \(new.leader) is up and may lead")
    }
}
