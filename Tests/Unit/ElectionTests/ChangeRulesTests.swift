// SPDX-License-Identifier: Apache-2.0

import ElectTypes
import GoldenFile
import Paxos
import Testing

@testable import Election

/// The rules for changes, without a replica. n1 leads n2 and n3, and all are live unless a test
/// says otherwise. The sentences of most refusals are in the stories.
@Suite("rules for the next decree") struct ChangeRulesTests {
    private var hosts: [HostHealth] = [
        ThreeVoters.n1, ThreeVoters.n2, ThreeVoters.n3, ThreeVoters.n4, Self.n5,
    ].map {
        HostHealth(
            id: $0,
            isHeard: true,
            isUpToDate: true,
            isReportFresh: true,
            streak: HostHealth.probation,
            versions: 1...1
        )
    }
    private var members = [ThreeVoters.n1, ThreeVoters.n2, ThreeVoters.n3].map {
        MemberEntry(id: $0)
    }
    private var joiners: [Joiner] = []

    private static let n5 = node("n5", 5)

    private var rules: ChangeRules {
        let decided = LoneHost.decree(
            5,
            after: .none,
            leader: ThreeVoters.n1,
            epoch: 3,
            members: members
        )
        return ChangeRules(leader: ThreeVoters.n1, decided: decided, hosts: hosts, joiners: joiners)
    }

    /// The state after the decree, unchanged.
    private var next: ClusterState {
        var state = rules.decided.state
        state.slot = 6
        state.previous = rules.decided.id
        return state
    }

    private func change(_ command: Command, force: Bool = false) throws(Refused) -> ClusterState {
        try rules.change(next, by: command, force: force)
    }

    /// The refusal of a command; nil if it is not refused.
    private func refusal(_ command: Command, force: Bool = false) -> Refused? {
        do throws(Refused) {
            _ = try change(command, force: force)
            return nil
        } catch {
            return error
        }
    }

    @Test("leadership goes to the first host that is heard and up to date")
    mutating func transfer() throws {
        #expect(try change(.transfer(to: nil)).leader == ThreeVoters.n2)
        hosts[1].isUpToDate = false
        let state = try change(.transfer(to: nil))
        #expect(state.leader == ThreeVoters.n3 && state.epoch == 4 && state.cause == .transfer)
        #expect(refusal(.transfer(to: "n2"))?.isTemporary == true, "its report may be on the way")
        hosts[1].isHeard = false
        #expect(refusal(.transfer(to: "n2"))?.isTemporary == false)
    }

    @Test("a setting must also fit the set lease, to which a longer one returns")
    func heartbeatOfAdaptedLease() throws {
        var adapted = next
        adapted.settings.lengthenLease(to: .milliseconds(900))
        func set(heartbeat: UInt32) throws(Refused) -> ClusterState {
            try rules.change(adapted, by: .settings([.heartbeat: heartbeat]), force: false)
        }
        #expect(try set(heartbeat: 160).settings.heartbeatMilliseconds == 160)
        #expect(throws: Refused.self) { try set(heartbeat: 200) }
    }

    @Test("the decree that removes the leader names the next one (R21)")
    func removeLeader() throws {
        let state = try change(.remove(name: "n1"), force: true)
        #expect(
            state.member(ThreeVoters.n1) == nil && state.leader == ThreeVoters.n2
                && state.epoch == 4
        )
    }

    @Test("voters without a live majority are refused, even with force")
    mutating func noQuorum() {
        hosts[2].isHeard = false
        hosts[2].isReportFresh = false
        for force in [false, true] {
            #expect(refusal(.remove(name: "n2"), force: force)?.isTemporary == false)
        }
        hosts[2].isHeard = true
        #expect(refusal(.remove(name: "n2"), force: true)?.isTemporary == true)
    }

    @Test("the last voter to spare is removed only with force")
    func noSpare() {
        #expect(refusal(.remove(name: "n3")) != nil)
        #expect(refusal(.remove(name: "n3"), force: true) == nil)
    }

    @Test("a host that speaks another version of the protocol gets no vote")
    mutating func version() {
        members.append(MemberEntry(id: ThreeVoters.n4, role: .observer))
        let promote = Command.set(name: "n4", MemberChange(role: .voter))
        #expect(refusal(promote, force: true) == nil)
        hosts[3].versions = 2...3
        #expect(refusal(promote, force: true)?.isTemporary == false)
        hosts[3].versions = nil
        #expect(refusal(promote, force: true)?.isTemporary == true, "it has yet to greet this host")
    }

    @Test("observers that ask for a vote get it in pairs, so that the number of voters stays odd")
    mutating func promote() {
        for host in [ThreeVoters.n4, Self.n5] {
            #expect(rules.promoting(next) == nil)
            members.append(MemberEntry(id: host, role: .observer))
            members[members.count - 1].asked = .voter
        }
        #expect(rules.promoting(next)?.voters.count == 5)
        hosts[4].streak -= 1
        #expect(rules.promoting(next) == nil, "n5 is not fit yet")
    }

    @Test("a new identity takes the place, role and priority of the old one when it may and is fit")
    mutating func replace() {
        members[2].priority = 7
        joiners = [
            Joiner(
                member: MemberEntry(id: node("n3", 33), addresses: ["10.0.0.3:7377"]),
                versions: 1...1,
                since: .zero,
                askedAt: .zero,
                oldIdentity: ThreeVoters.n3
            )
        ]
        #expect(rules.replacing(next) { _ in true } == nil, "it has answered no heartbeat")
        hosts[2] = HostHealth(
            id: joiners[0].member.id,
            isHeard: true,
            isUpToDate: true,
            isReportFresh: true,
            streak: HostHealth.probation,
            versions: 1...1
        )
        #expect(rules.replacing(next) { _ in false } == nil)
        let state = rules.replacing(next) { _ in true }
        #expect(state?.members[2].id == joiners[0].member.id)
        #expect(state?.members[2].priority == 7 && state?.members[2].role == .voter)
        #expect(state?.cause == .replaced)
    }
}
