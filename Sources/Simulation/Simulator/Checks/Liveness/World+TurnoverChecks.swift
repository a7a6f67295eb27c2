// SPDX-License-Identifier: Apache-2.0

import ElectTypes
import Election
import Paxos
import RecordFormat

extension World {
    /// Returns whether the members still change, and may.
    func waitsForMembers() -> Bool {
        guard plan.has(.turnover) else { return false }
        guard let wrong = unfinishedChange else {
            let outside = hosts.filter { history.newest?.state.member($0.node) == nil }
            waive(.unreachedLeader, if: outside.contains { $0.process != nil })
            return false
        }
        if now > ending.agreedAt + .seconds(30) + plan.lease * 40 {
            violate(wrong.property, wrong.detail + "; " + activities)
        }
        return true
    }

    private var unfinishedChange: Wrong? {
        guard agree, let leader, let state = history.newest?.state else {
            return Wrong("leaderComesToRest", "the hosts do not agree")
        }
        for member in state.members {
            if let wrong = unfinishedChange(of: member, in: state) { return wrong }
        }
        if state.expectsPromotion { return Wrong("leaderComesToRest", "a promotion is due") }
        if state.pause != nil { return Wrong("leaderComesToRest", "the pause has no end") }
        for host in hosts where host.process != nil && state.member(host.node) == nil {
            var writer = FieldWriter()
            host.member.encode(into: &writer)
            let needed = writer.bytes.count + host.node.name.utf8.count + 10
            guard state.member(named: host.node.name) != nil || hasRoom(for: needed),
                finds(host.index, leader)
            else { continue }
            return Wrong("hostsGetIn", "\(host.node) is not a member")
        }
        return nil
    }

    private func unfinishedChange(of member: MemberEntry, in state: ClusterState) -> Wrong? {
        let host = hosts.first { $0.node == member.id && $0.process != nil }
        guard member.isUp == (host != nil) else {
            return Wrong("leaderComesToRest", "\(member.id) is \(member.isUp ? "up" : "down")")
        }
        if let host, host.process?.membersUntil ?? .zero <= local(host.index) {
            return Wrong("leaderComesToRest", "the list of \(member.id) is not current")
        }
        guard !member.isUp, member.isEphemeral, !member.isDrained else { return nil }
        if !member.role.votes || state.voters.count > 3 {
            return Wrong("leaderComesToRest", "\(member.id) is not forgotten")
        }
        guard state.voters.count == 3,
            let replacement = state.members.first(where: {
                $0.isUp && !$0.isDrained && $0.asked == member.role
            })
        else { return nil }
        return Wrong(
            "votesReachTheLiving",
            "\(member.id) is down, and \(replacement.id) waits for its vote"
        )
    }
}
