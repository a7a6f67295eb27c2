// SPDX-License-Identifier: Apache-2.0

import ElectTypes
import RecordFormat
import Election
import Paxos

// The properties of the list of members.

struct MemberRecords {
    /// For each slot from 1, when a host first published it or a later one.
    var publishedAt: [Moment] = []
}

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

    /// A host that the cluster has forgotten does not exit.
    func forgottenHostsStay(_ host: Int) {
        let node = hosts[host].node
        guard !commands.leavers.contains(node) else { return }
        guard let last = history.chosen.last(where: { $0.state.member(node) != nil }),
            let next = history.chosen(last.slot + 1)?.state, next.cause == .removed,
            next.initiator == .proposer
        else { return }
        violate("hostsGetIn", "\(node) was forgotten in slot \(next.slot), and exits")
    }
}

// The published list.
extension World {
    func recordPublished(_ decree: Decree?) {
        while members.publishedAt.count < decree?.slot ?? 0 { members.publishedAt.append(now) }
    }

    /// A current list was the newest at most one lease ago, plus the network's delay. Some faults
    /// delay a heartbeat without a limit.
    func currentListsAreFresh(_ host: Int) {
        guard let process = hosts[host].process, let decree = hosts[host].page.decree else {
            return
        }
        let until = process.inspect { $0.membersUntil }
        guard until != process.membersUntil else { return }
        process.membersUntil = until
        guard histories.count == 1, plan.links.isEmpty, plan.profile != .sick, until > local(host),
            ![Fault.delay, .overtake, .pause, .halfPause, .halfAction, .replay]
                .contains(where: plan.has)
        else { return }
        let outdatedAt = members.publishedAt.dropFirst(Int(decree.slot)).first ?? now
        let age = now - outdatedAt + (until - local(host)).nanoseconds
        let lease = history.chosen.dropFirst(Int(decree.slot) - 1).map(\.state.settings.lease).max()
        // A clock may be a tenth fast or slow.
        guard age > (lease ?? .zero).nanoseconds * 5 / 4 + plan.delay.upperBound else { return }
        violate(
            "currentListsAreFresh",
            "\(hosts[host].node) takes slot \(decree.slot) for current until "
                + "\(Span(nanoseconds: age)) after a newer one was published"
        )
    }
}

// The end of a world of the profile `passing`.
extension World {
    private typealias Wrong = GlobalHistory.Wrong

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

    func hasRoom(for bytes: Int) -> Bool {
        (history.newest?.bytes.count ?? 0) + bytes <= plan.limits.decreeSizeBudget
    }
}

extension World {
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
