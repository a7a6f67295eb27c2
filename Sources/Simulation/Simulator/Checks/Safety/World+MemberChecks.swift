// SPDX-License-Identifier: Apache-2.0

import ElectTypes
import Election
import Paxos
import RecordFormat

// Each decree, in every world.
extension World {
    func checkChange(in cluster: Int) {
        guard let new = histories[cluster].newest, let old = histories[cluster].chosen(new.slot - 1)
        else { return }
        checkCommands(old, new)
        leadersCountAsUp(new)
        if new.state.lastRequest == old.state.lastRequest {
            permanentVotesStay(old, new)
            ephemeralMembersRaiseNoMajority(old, new)
        } else if let id = new.state.lastRequest, commands[id]?.ask.force == false {
            majoritiesCanLead(old, new)
        }
    }

    /// No decree marks its own leader as down.
    private func leadersCountAsUp(_ decree: Decree) {
        guard decree.state.member(decree.leader)?.isUp == false else { return }
        violate("leadersCountAsUp", "by slot \(decree.slot), \(decree.leader) leads and is down")
    }

    /// No automatic step removes or demotes a permanent host, or leaves fewer than three voters
    /// where there were three.
    private func permanentVotesStay(_ old: Decree, _ new: Decree) {
        for member in old.state.members where !member.isEphemeral {
            let role = new.state.member(named: member.id.name)?.role
            if role == member.role || (role != nil && !member.role.votes) { continue }
            violate("permanentVotesStay", "\(member.id) loses its role in slot \(new.slot)")
        }
        let count = new.quorum.voters.count
        if count < min(3, old.quorum.voters.count) {
            violate("permanentVotesStay", "slot \(new.slot) leaves \(count) voters")
        }
    }

    private func ephemeralMembersRaiseNoMajority(_ old: Decree, _ new: Decree) {
        guard old.quorum.voters.count >= 3, new.quorum.needed > old.quorum.needed else { return }
        for member in new.state.members where member.role.votes && !old.quorum.contains(member.id) {
            guard member.isEphemeral else { continue }
            violate(
                "votesReachTheLiving",
                "with the ephemeral \(member.id), slot \(new.slot) needs \(new.quorum.needed) votes"
            )
        }
    }

    /// No command without force lets one failure leave a majority that is up and cannot lead.
    private func majoritiesCanLead(_ old: Decree, _ new: Decree) {
        func candidates(_ decree: Decree) -> Int {
            decree.state.members.count { $0.mayLead && $0.isUp }
        }
        let isOutvoted = new.quorum.isMet { voter in
            new.state.member(voter).map { $0.isUp && !$0.mayLead } ?? false
        }
        guard candidates(old) > 1, candidates(new) == 1, isOutvoted else { return }
        violate("majoritiesCanLead", "by slot \(new.slot), only \(new.leader) is up and may lead")
    }

    /// Every voter speaks the version of the decree.
    func votersSpeakTheVersion(in cluster: Int = 0) {
        guard plan.has(.upgrade), let newest = histories[cluster].newest else { return }
        let version = newest.state.settings.protocolVersion
        for host in hosts where newest.quorum.contains(host.node) {
            if !host.versions.contains(version) {
                violate(
                    "votersSpeakTheVersion",
                    "slot \(newest.slot) has version \(version), \(host.node) speaks "
                        + "\(host.versions)"
                )
            }
        }
    }
}
