// SPDX-License-Identifier: Apache-2.0

import ElectTypes
import GoldenFile
import Paxos
import Testing

@testable import Election

@Suite("limits that a cluster rarely reaches")
struct LimitTests {
    private let decided = LoneHost.decree(
        5,
        leader: ThreeVoters.n1,
        epoch: 3,
        members: [MemberEntry(id: ThreeVoters.n1)]
    )

    private var rules: ChangeRules {
        ChangeRules(leader: ThreeVoters.n1, decided: decided, hosts: [])
    }

    @Test("a full log of commands no longer claims to know the slot that it has dropped")
    func fullCommandLog() {
        var log = CommandLog()
        var last = decided
        for number in 1...UInt64(257) {
            #expect(log.isComplete(after: 5))
            var state = last.state
            state.slot = last.slot + 1
            state.lastRequest = RequestID(number)
            let next = Decree(state, digest: ToyDigest.self)
            log.record(next, after: last)
            last = next
        }
        #expect(log.slot(of: RequestID(1)) == nil && !log.isComplete(after: 5))
        #expect(log.slot(of: RequestID(2)) == 7 && log.isComplete(after: 6))
    }

    @Test("neither a command nor a decree may announce too many hosts")
    func tooManyAnnounced() {
        let limit = ClusterState.announcedLimit
        var state = decided.state
        state.announced = (0..<limit).map { Announcement(name: "a\($0)", role: .voter) }
        #expect(state.objection == nil)
        #expect(
            throws: Refused("\(limit) hosts are announced and have not joined; remove one first")
        ) {
            try rules.change(state, by: .admit(name: "b", role: .voter), force: true)
        }
        state.announced.append(Announcement(name: "b", role: .voter))
        #expect(state.objection == "\(limit + 1) announced hosts are more than \(limit)")
    }

    @Test("the only voter cannot become an observer, even with force")
    func lastVoter() {
        let command = Command.set(name: "n1", MemberChange(role: .observer))
        #expect(throws: Refused("n1 is the only voter; make another member a voter first")) {
            try rules.change(decided.state, by: command, force: true)
        }
    }

    @Test("a returning host keeps the labels of its old identity if its own do not fit")
    func labelsDoNotFit() {
        var state = decided.state
        let old = [Label(key: "rack", value: "1")]
        state.members[0].labels = old
        var member = MemberEntry(id: node("n1", 11))
        member.labels = [Label(key: "zone", value: "a")]
        Joiner(
            member: member,
            versions: 1...1,
            since: .zero,
            askedAt: .zero,
            oldIdentity: ThreeVoters.n1
        )
        .replaceMember(in: &state) { _ in false }
        #expect(state.members[0].id == member.id && state.members[0].labels == old)
    }

    @Test(
        "only force takes a lock's holder out of the cluster",
        arguments: [Command.remove(name: "n2"), .replace(name: "n2", by: "n3")]
    )
    func holderStays(command: Command) throws {
        var state = decided.state
        let claim = Label(key: "electd.lock.reboot.0123456789ab", value: "since=1")
        state.members.append(MemberEntry(id: node("n2", 2), role: .observer, labels: [claim]))
        state.members.append(MemberEntry(id: node("n3", 3), role: .observer))
        let refusal = #expect(throws: Refused.self) {
            try rules.change(state, by: command, force: false)
        }
        #expect(refusal?.reason.hasPrefix("n2 holds the lock reboot;") == true)
        #expect(try rules.change(state, by: command, force: true).member(named: "n2") == nil)
        state.members[1].labels = []
        #expect(try rules.change(state, by: command, force: false).member(named: "n2") == nil)
    }

    @Test(
        "a returning host keeps its locks, however many labels it brings",
        arguments: [1, 15, 16]
    )
    func claimsAreKept(newLabels: Int) {
        var state = decided.state
        let claim = Label(key: "electd.lock.reboot.0123456789ab", value: "since=1")
        state.members[0].labels = (10..<25).map { Label(key: "a\($0)", value: "x") } + [claim]
        var member = MemberEntry(id: node("n1", 11))
        member.labels = (10..<10 + newLabels).map { Label(key: "b\($0)", value: "x") }
        Joiner(
            member: member,
            versions: 1...1,
            since: .zero,
            askedAt: .zero,
            oldIdentity: ThreeVoters.n1
        )
        .replaceMember(in: &state) { _ in true }
        #expect(state.members[0].labels.contains(claim))
        #expect(state.members[0].labels.count == MemberEntry.labelLimit)
    }
}
