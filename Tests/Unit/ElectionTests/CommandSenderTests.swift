// SPDX-License-Identifier: Apache-2.0

import GoldenFile
import Paxos
import Testing

@testable import Election

/// n2 follows n1 and is given commands. The test plays the leader.
@Suite("the host that sends a command (R26)") final class CommandSenderTests {
    private let n1 = ThreeVoters.n1
    private let n3 = ThreeVoters.n3
    private var newest = ThreeVoters.decree()
    private var host = ThreeVoters.candidate { _, _ in nil }

    init() { heartbeat(round: 5) }

    private var results: [Outcome] {
        host.events.compactMap { if case .answered(_, let outcome) = $0 { outcome } else { nil } }
    }

    /// The commands that were sent, including retransmissions.
    private var sent: [(ask: Ask, to: NodeID)] {
        host.sent.compactMap {
            if case .ask(let ask) = $0.message.body { (ask, $0.to) } else { nil }
        }
    }

    private var last: Ask { sent[sent.count - 1].ask }

    private func sent(inNext milliseconds: Int) -> [(ask: Ask, to: NodeID)] {
        let count = sent.count
        host.pass(.milliseconds(milliseconds))
        return Array(sent.dropFirst(count))
    }

    private func give(_ command: Command = .drain(name: "n3"), id: UInt64 = 1) {
        let ask = Ask(id: RequestID(id), command: command)
        host.step(.asked(.command(ask, retriesIfPostponed: true)))
    }

    private func heartbeat(round: UInt64) {
        let heartbeat = Heartbeat(
            ballot: Ballot(round: round, owner: newest.leader),
            slot: newest.slot,
            sentAt: host.now,
            lease: .seconds(5),
            leaseLeft: .seconds(5)
        )
        host.hear(.heartbeat(heartbeat), slot: newest.slot, from: newest.leader)
    }

    private func answer(_ ask: Ask, _ outcome: Outcome, from sender: NodeID = ThreeVoters.n1) {
        let answer = AskAnswer(id: ask.id, outcome: outcome, ticket: ask.attempt?.ticket)
        host.hear(.answer(answer), slot: newest.slot, from: sender)
    }

    private func learn(_ slot: Slot, leader: NodeID = ThreeVoters.n1, command: UInt64? = nil) {
        var state = ThreeVoters.decree(slot, after: newest, leader: leader).state
        state.lastRequest = command.map { RequestID($0) }
        newest = Decree(state, digest: ToyDigest.self)
        host.hear(.decided(newest), slot: slot, from: n1)
    }

    @Test("an answer counts only for its own command and ticket, and from the host that was asked")
    func foreignAnswers() {
        give()
        let first = last
        heartbeat(round: 6)
        var other = last
        other.id = RequestID(2)
        answer(first, .refused("an earlier ticket"))
        answer(other, .refused("another command"))
        answer(last, .refused("another host"), from: n3)
        answer(last, .refused("no"))
        #expect(results == [.refused("no")])
    }

    @Test("a command may have been proposed from a new ballot until the next epoch")
    func mayBeProposed() {
        func retry() -> Bool? {
            answer(last, .noLeader)
            return sent(inNext: 100).last?.ask.attempt?.mayBeProposed
        }
        give()
        #expect(retry() == false)
        heartbeat(round: 6)
        #expect(last.attempt?.mayBeProposed == true)
        #expect(retry() == true)
        learn(6, leader: n3)
        heartbeat(round: 7)
        #expect(last.attempt?.mayBeProposed == false)
    }

    @Test("a postponed command gets a new number after one heartbeat, and holds no other back")
    func postponed() {
        give(id: 2)
        let first = last
        give(id: 3)
        answer(first, .postponed("later"))
        #expect(Set(sent(inNext: 99).map(\.ask.id)) == [RequestID(3)])
        #expect(sent(inNext: 1).contains { ![2, 3].contains($0.ask.id.number) })
    }

    @Test("a duplicate answer does not extend the back-off, during which nothing is sent")
    func backOff() {
        give()
        answer(last, .noLeader)
        #expect(sent(inNext: 60).isEmpty)
        answer(last, .noLeader)
        #expect(sent(inNext: 40).count == 1)
    }

    @Test("a refusal removes the doubt that skipped decrees have caused")
    func postponedAfterGap() {
        give()
        learn(8, command: 9)
        answer(last, .postponed("later"))
        #expect(sent(inNext: 100).first?.ask.attempt?.since == 8)
    }

    @Test("a command that was never sent waits for the new leader, even across skipped decrees")
    func unsent() {
        learn(6, leader: n3)
        give()
        learn(9, leader: n3, command: 9)
        #expect(sent.isEmpty)
        heartbeat(round: 6)
        #expect(sent.map(\.to) == [n3] && results.isEmpty)
    }

    @Test("a command that goes to a new leader is no longer sent to the old one")
    func newLeader() {
        give()
        learn(6, leader: n3)
        heartbeat(round: 6)
        #expect(Set(sent(inNext: 100).map(\.to)) == [n3])
    }

    @Test("a command that skipped decrees may have carried out is not repeated")
    func gap() {
        give(.resume)
        learn(8, command: 9)
        #expect(!host.replica.commands.hasResume(in: host.replica.learner.slot))
        heartbeat(round: 6)
        #expect(results == [.unknown] && sent.count == 1)
    }

    @Test("skipped decrees cause no doubt if the last command is still the same")
    func harmlessGap() {
        learn(6, command: 9)
        give()
        learn(9, command: 9)
        heartbeat(round: 6)
        #expect(last.attempt?.since == 9 && results.isEmpty)
    }

    @Test("success is reported only when the decree is on this host's disk")
    func durableResult() {
        host = ThreeVoters.candidate(disk: .held) { _, _ in nil }
        heartbeat(round: 5)
        host.store()
        give()
        learn(6, command: 1)
        #expect(results.isEmpty && host.replica.hasPendingResults(at: host.now))
        host.store()
        #expect(results == [.done(slot: 6)])
    }

    @Test("a process that restarts takes no new command, and waits a lease for the open ones")
    func restart() {
        give()
        host.step(.asked(.restart(grace: .zero)))
        give(id: 2)
        #expect(results == [.noLeader])
        host.pass(.milliseconds(500))
        #expect(results == [.noLeader, .unknown])
    }

    @Test("a host that halts answers all commands, and sends none again")
    func halt() {
        give()
        give(id: 2)
        host.step(.storageFailed)
        give(id: 3)
        #expect(results == [.unknown, .unknown, .noLeader] && sent.count == 2)
    }

    @Test("a host remembers that it has asked to leave, unless that was refused")
    func leave() {
        give()
        answer(last, .done(slot: 5))
        give(.remove(name: "n2"), id: 2)
        learn(6)
        answer(last, .refused("no"))
        #expect(!host.replica.hasAskedToLeave)
        give(.remove(name: "n2"), id: 3)
        host.step(.asked(.abandon(RequestID(3))))
        #expect(host.replica.hasAskedToLeave)
    }

    @Test("the removal of this host does not complete another command")
    func removed() {
        give()
        var state = ThreeVoters.decree(6, after: newest).state
        state.members.remove(at: 1)
        host.hear(.decided(Decree(state, digest: ToyDigest.self)), slot: 6, from: n1)
        #expect(results.isEmpty)
    }
}
