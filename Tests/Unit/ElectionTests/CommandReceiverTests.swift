// SPDX-License-Identifier: Apache-2.0

import GoldenFile
import Paxos
import Testing

@testable import Election

/// n2 leads by decree 6. It has restarted since decree 5, which carried out a command. The test
/// plays n1, which sends commands.
@Suite("the leader that receives a command (R26)") final class CommandReceiverTests {
    private var host: LoneHost
    private let drain = Command.drain(name: "n3")

    init() {
        var state = ThreeVoters.decree().state
        state.lastRequest = RequestID(999)
        host = ThreeVoters.candidate(Decree(state, digest: ToyDigest.self))
        host.pass(.seconds(1))
    }

    /// A command with a fresh ticket.
    private func ask(_ id: UInt64, _ command: Command, since: Slot = 6) -> Ask {
        host.pass(.milliseconds(1))
        var ask = Ask(id: RequestID(id), command: command)
        let ticket = Ticket(ballot: host.ballots[0], sentAt: host.now)
        ask.attempt = Attempt(ticket: ticket, since: since)
        return ask
    }

    @discardableResult
    private func send(_ ask: Ask) -> Outcome? {
        let count = host.sent.count
        host.hear(.ask(ask), slot: host.replica.learner.slot, from: ThreeVoters.n1)
        for case .answer(let answer) in host.said.dropFirst(count) { return answer.outcome }
        return nil
    }

    @Test("a command is not taken if the log does not reach back to the sender's slot")
    func incompleteLog() {
        #expect(send(ask(1, drain, since: 4)) == .noLeader)
        #expect(send(ask(1, drain, since: 5)) == .done(slot: 7))
    }

    @Test("a command in the log is confirmed, however far its sender lags")
    func logged() {
        #expect(send(ask(999, drain, since: 4)) == .done(slot: 5))
    }

    @Test("a duplicate of a command that changed nothing does not undo a later command")
    func duplicate() {
        let undrain = ask(1, .undrain(name: "n3"))
        #expect(send(undrain) == .done(slot: 6))
        #expect(send(ask(2, drain)) == .done(slot: 7))
        #expect(send(undrain) == .done(slot: 6))
    }

    @Test("a duplicate whose answer is forgotten is not taken, but a new command is")
    func forgottenAnswer() {
        let undrain = ask(1, .undrain(name: "n3"))
        send(undrain)
        for id in UInt64(2)...65 { send(ask(id, .resume)) }
        #expect(send(ask(66, drain)) == .done(slot: 7))
        #expect(send(undrain) == .noLeader)
    }

    @Test("a command that can never succeed is refused at once, and not postponed")
    func refusal() {
        let reason = "there is no member n9; the members are n1, n2, n3"
        #expect(send(ask(1, .drain(name: "n9"))) == .refused(reason))
    }

    @Test("a follower turns a command away")
    func follower() {
        let command = ask(1, drain)
        host = ThreeVoters.candidate { _, _ in nil }
        #expect(send(command) == .noLeader)
    }

    @Test("the log holds 256 commands, and knows that it is incomplete before them")
    func fullLog() {
        var log = CommandLog()
        var before = ThreeVoters.decree()
        for slot in Slot(6)...262 {
            var state = before.state
            state.slot = slot
            state.lastRequest = RequestID(slot)
            let decree = Decree(state, digest: ToyDigest.self)
            log.record(decree, after: before)
            before = decree
        }
        #expect(log.slot(of: RequestID(6)) == nil && log.slot(of: RequestID(7)) == 7)
        #expect(!log.isComplete(after: 5) && log.isComplete(after: 6))
    }
}
