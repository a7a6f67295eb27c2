// SPDX-License-Identifier: Apache-2.0

import GoldenFile
import Paxos
import Testing

@testable import Election

/// Nodes that have the cluster's key and no vote: an observer, a host that asks to join, a host
/// with odd messages.
@Suite("nodes whose replies count")
struct ElectorTests {
    private func nonVoter(_ index: UInt8) -> NodeID {
        let key = PublicKey([9, index] + [UInt8](repeating: 0, count: 30)) ?? .none
        return NodeID(name: "x\(index)", key: key)
    }

    /// The first half of the non-voters are observers. The others are strangers, whose replies are
    /// dropped earlier (R27).
    private var decree: Decree {
        let voters = ThreeVoters.decree().state.members
        let observers = (1...25).map { MemberEntry(id: nonVoter($0), role: .observer) }
        return LoneHost.decree(5, leader: ThreeVoters.n1, epoch: 3, members: voters + observers)
    }

    @Test("promises, acceptances, grants and refusals of non-voters are not stored (R12, R14)")
    func kept() throws {
        var candidate = ThreeVoters.candidate(decree)
        candidate.pass(.milliseconds(50))
        let ballot = try #require(candidate.ballots.last)
        let before = candidate.replica.core.ballots
        try #require(before.count == 1)
        for index: UInt8 in 1...50 {
            let node = nonVoter(index)
            let promise = Promise<Decree>(ballot: ballot, slot: 7, accepted: nil)
            candidate.hear(
                .promise(PromiseReply(promise: promise, writeNumber: 1)),
                slot: 5,
                from: node
            )
            let accepted = AcceptedReply(
                accepted: Accepted(ballot: ballot, slot: 6),
                decree: ThreeVoters.decree().id,
                sentAt: candidate.now,
                lease: .milliseconds(500),
                writeNumber: 1
            )
            candidate.hear(.accepted(accepted), slot: 5, from: node)
            let ack = Ack(
                ballot: ballot,
                slot: 6,
                sentAt: candidate.now,
                lease: .milliseconds(500),
                durableSlot: 6,
                writeNumber: 1
            )
            candidate.hear(.ack(ack), slot: 5, from: node)
            let refusal = Refusal(
                ballot: ballot,
                promised: .zero,
                freeIn: .milliseconds(500),
                reason: .bound
            )
            candidate.hear(.refuse(refusal), slot: 5, from: node)
        }
        #expect(candidate.replica.core.ballots == before)
        #expect(candidate.replica.leader.refusedBy.isEmpty)
    }

    @Test(
        "a candidate ignores the canvass replies of non-voters, and their rounds (R3)"
    )
    func canvassed() {
        var candidate = ThreeVoters.candidate(decree) { node, body in
            if case .canvass = body { return nil }
            return ThreeVoters.willing(node, body)
        }
        candidate.pass(.milliseconds(5))
        for index: UInt8 in 1...50 {
            let node = nonVoter(index)
            let high = Ballot(round: 1 << 40, owner: node)
            let reply = CanvassReply(durableSlot: 5, promised: high, freeIn: .zero, serves: true)
            candidate.hear(.canvassReply(reply), slot: 5, from: node)
        }
        guard case .canvassing(let canvassing) = candidate.replica.phase else {
            Issue.record("\(candidate.replica.phase)")
            return
        }
        #expect(canvassing.replies.isEmpty)
        let free = CanvassReply(durableSlot: 5, promised: .zero, freeIn: .zero, serves: true)
        for peer in [ThreeVoters.n1, ThreeVoters.n3] {
            candidate.hear(.canvassReply(free), slot: 5, from: peer)
        }
        candidate.pass(.milliseconds(50))
        #expect(candidate.ballots == [Ballot(round: 6, owner: ThreeVoters.n2)])
    }

    @Test("a host that greets the leader gets a heartbeat at once, and no other host does")
    func greetings() {
        let counter = Counter()
        var candidate = ThreeVoters.candidate { node, body in
            if case .heartbeat = body {
                if node == ThreeVoters.n1 { counter.toOther += 1 } else { counter.toGreeter += 1 }
            }
            return ThreeVoters.willing(node, body)
        }
        candidate.pass(.milliseconds(500))
        counter.toOther = 0
        counter.toGreeter = 0
        let heard = [KnownWriteNumber(node: ThreeVoters.n2, number: 9)]
        // One heartbeat interval passes.
        for _ in 0..<100 {
            candidate.hear(.greeting(heard: heard), slot: 5, from: ThreeVoters.n3)
            candidate.pass(.milliseconds(1))
        }
        #expect(counter.toOther == 1)
        #expect(counter.toGreeter == 101)
    }

    @Test("a member that does not understand the whole decree canvasses if it hears no leader")
    func knocks() throws {
        let bytes = ThreeVoters.decree().bytes + [200, 0, 1, 9]
        let decree = try Decree(decoding: bytes, digest: ToyDigest.self)
        var candidate = ThreeVoters.candidate(decree)
        candidate.pass(.milliseconds(1500))
        let asked = candidate.said.count(where: \.isCanvass)
        #expect(asked >= 2)
        #expect(candidate.ballots == [])
    }
}

/// Hosts that want to join a cluster whose decree has almost the greatest length.
@Suite("joining a cluster that is nearly full")
struct FullClusterTests {
    private func host(_ index: UInt8, labels: Int) -> MemberEntry {
        let key = PublicKey([9, index] + [UInt8](repeating: 0, count: 30)) ?? .none
        let value = String(repeating: "v", count: 240)
        return MemberEntry(
            id: NodeID(name: "x\(index)", key: key),
            role: .observer,
            labels: (0..<labels).map { Label(key: "label\($0)", value: value) }
        )
    }

    /// n2 leads, and fifteen observers have all the labels that they may have.
    private var leader: LoneHost {
        var state = ThreeVoters.decree().state
        state.members += (1...15).map { host($0, labels: 16) }
        var candidate = ThreeVoters.candidate(Decree(state, digest: ToyDigest.self))
        candidate.pass(.milliseconds(50))
        return candidate
    }

    private func ask(_ leader: inout LoneHost, _ member: MemberEntry) {
        leader.hear(.join(Join(member: member, versions: 1...1)), slot: 5, from: member.id)
    }

    @Test("a host that does not fit is refused, and does not keep out others that fit")
    func tooLong() {
        var leader = leader
        ask(&leader, host(100, labels: 16))
        ask(&leader, host(101, labels: 0))
        leader.pass(.milliseconds(150))
        let names = leader.replica.view(at: leader.now).members.map(\.id.name)
        #expect(names.contains("x101") && !names.contains("x100"))
        let told = leader.events.contains {
            if case .joinRefused(let node, _) = $0 { node.name == "x100" } else { false }
        }
        #expect(told)
    }

    /// n2 leads, and its proposals wait as long as no voter accepts them.
    private func busyLeader(_ voters: Voters) -> LoneHost {
        var state = ThreeVoters.decree().state
        state.members += (1...15).map { host($0, labels: 16) }
        var candidate = ThreeVoters.candidate(Decree(state, digest: ToyDigest.self)) { node, body in
            if case .accept = body, !voters.accept { return nil }
            return ThreeVoters.willing(node, body)
        }
        candidate.pass(.milliseconds(50))
        voters.accept = false
        ask(&candidate, host(99, labels: 0))
        return candidate
    }

    @Test("if two hosts ask at once and only one fits, one is admitted")
    func notBoth() {
        let voters = Voters()
        var leader = busyLeader(voters)
        for index: UInt8 in [100, 101] { ask(&leader, host(index, labels: 7)) }
        voters.accept = true
        leader.pass(.milliseconds(300))
        let names = leader.replica.view(at: leader.now).members.map(\.id.name)
        #expect(names.contains("x99"))
        #expect(names.contains("x100") && !names.contains("x101"))
    }

    @Test("two names with the same key that ask at once do not keep out others")
    func oneKey() {
        let voters = Voters()
        var leader = busyLeader(voters)
        let first = host(100, labels: 0)
        var second = first
        second.id = NodeID(name: "alias", key: first.id.key)
        for member in [first, second] { ask(&leader, member) }
        voters.accept = true
        leader.pass(.milliseconds(300))
        #expect(leader.replica.view(at: leader.now).members.count == 3 + 15 + 2)
    }
}

/// Whether the other voters accept the leader's proposals.
private final class Voters {
    var accept = true
}

/// Counts the heartbeats to the host that greets, and to the other one.
private final class Counter {
    var toGreeter = 0
    var toOther = 0
}
