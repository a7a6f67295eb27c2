// SPDX-License-Identifier: Apache-2.0

import GoldenFile
import Paxos
import Testing

@testable import Election

@Suite("the queue of commands") struct CommandQueueTests {
    private var queue = CommandQueue()

    private func at(_ milliseconds: Int) -> Instant { .zero + .milliseconds(milliseconds) }

    private func order(_ number: UInt64) -> QueuedCommand {
        QueuedCommand(ask: Ask(id: RequestID(number), command: .resume), from: ThreeVoters.n1)
    }

    /// The decree that carried out this command.
    private func decree(_ number: UInt64?) -> Decree {
        var state = ThreeVoters.decree().state
        state.lastRequest = number.map { RequestID($0) }
        return Decree(state, digest: ToyDigest.self)
    }

    private mutating func add(_ number: UInt64) -> Bool { queue.add(order(number), until: .never) }

    /// Begins the next command.
    private mutating func begin() throws -> QueuedCommand {
        let next = queue.next(during: .idle, isHeld: false)
        let order = try #require(next)
        queue.begin(order)
        return order
    }

    @Test("a repeated command keeps its newest ticket, in whichever order the copies arrive")
    mutating func newestTicket() {
        let asks = [1, 3, 2].map { time in
            var ask = order(1).ask
            ask.attempt = Attempt(ticket: Ticket(ballot: .zero, sentAt: at(time)), since: 0)
            return ask
        }
        _ = queue.add(QueuedCommand(ask: asks[0], from: ThreeVoters.n1), until: .never)
        let areKnown = asks.map { queue.update($0) }
        #expect(areKnown == [true, true, true] && queue.waiting.map(\.ask) == [asks[1]])
    }

    @Test("one command is proposed at a time, and waits again if another value was chosen")
    mutating func proposed() throws {
        let areAdded = [add(1), add(2)]
        #expect(areAdded == [true, true])
        let first = try begin()
        let second = queue.next(during: .idle, isHeld: false)
        #expect(first.id == RequestID(1) && second == nil)
        let other = queue.settle(by: decree(9))
        #expect(other == nil && queue.waiting.map(\.id.number) == [1, 2])
        _ = try begin()
        let done = queue.settle(by: decree(1))
        #expect(done?.id == RequestID(1) && queue.waiting.map(\.id.number) == [2])
    }

    @Test("sixteen commands wait at most")
    mutating func full() {
        for number in 1...16 {
            let isAdded = add(UInt64(number))
            #expect(isAdded)
        }
        let isAdded = add(17)
        #expect(!isAdded && queue.waiting.count == 16)
    }

    @Test("a copy of a command is known while the command waits or is proposed")
    mutating func copies() throws {
        _ = add(1)
        var known = [queue.update(order(1).ask)]
        _ = try begin()
        known.append(queue.update(order(1).ask))
        _ = queue.settle(by: decree(1))
        known.append(queue.update(order(1).ask))
        #expect(known == [true, true, false])
    }

    @Test("the queue remembers 64 verdicts, and the time of the last one that it has forgotten")
    mutating func verdicts() {
        for number in 1...64 {
            queue.remember(.refused("no"), of: RequestID(UInt64(number)), at: at(number))
        }
        #expect(queue.verdict(on: RequestID(1)) == .refused("no") && queue.forgottenUntil == nil)
        queue.remember(.refused("no"), of: RequestID(65), at: at(65))
        #expect(queue.verdict(on: RequestID(1)) == nil && queue.forgottenUntil == at(1))
    }

    @Test("a command that is being proposed gets a newer ticket, and hides no other command")
    mutating func ticketWhileProposed() throws {
        var ask = order(1).ask
        ask.attempt = Attempt(ticket: Ticket(ballot: .zero, sentAt: at(1)), since: 0)
        _ = queue.add(QueuedCommand(ask: ask, from: ThreeVoters.n1), until: .never)
        _ = try begin()
        _ = add(2)
        ask.attempt?.ticket.sentAt = at(2)
        let areKnown = [queue.update(ask), queue.update(order(3).ask)]
        #expect(areKnown == [true, false] && queue.proposed?.ask == ask)
    }

    @Test("only a decree of its own rules out earlier proposals, until the ballots are given up")
    mutating func earlierProposals() {
        queue.needsDecree = true
        queue.proposesPendingValue = true
        _ = queue.settle(by: decree(nil))
        #expect(!queue.hasChosen && queue.needsDecree)
        queue.proposesPendingValue = false
        _ = queue.settle(by: decree(nil))
        #expect(queue.hasChosen && !queue.needsDecree)
        queue.needsDecree = true
        _ = queue.removeAll()
        #expect(!queue.hasChosen && !queue.needsDecree)
    }

    @Test("answering the same command again evicts no other answer")
    mutating func repeatedAnswer() {
        for time in 1...65 { queue.remember(.refused("no"), of: RequestID(1), at: at(time)) }
        #expect(queue.forgottenUntil == nil)
    }
}
