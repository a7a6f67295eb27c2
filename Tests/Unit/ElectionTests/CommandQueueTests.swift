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

    /// Offers a command to a leader, and returns its immediate reply.
    private mutating func receive(_ ask: Ask) -> Outcome? {
        let queued = QueuedCommand(ask: ask, from: ThreeVoters.n1)
        return queue.receive(
            queued,
            isStale: false,
            service: .open,
            log: CommandLog(),
            until: .never
        )
    }

    private mutating func add(_ number: UInt64) -> Bool { receive(order(number).ask) == nil }

    private mutating func remember(_ number: Int, at time: Int) {
        queue.remember(
            .refused("no"),
            of: RequestID(UInt64(number)),
            log: CommandLog(),
            at: at(time)
        )
    }

    private func hasForgotten(since time: Int) -> Bool {
        queue.hasForgottenVerdict(since: Ticket(ballot: .zero, sentAt: at(time)))
    }

    /// Tries to refuse a command that an earlier ballot may have proposed.
    private mutating func refuseDoubtful() -> Outcome {
        var ask = order(1).ask
        let ticket = Ticket(ballot: .zero, sentAt: .zero)
        ask.attempt = Attempt(ticket: ticket, since: 0, mayBeProposed: true)
        return queue.refuse(QueuedCommand(ask: ask, from: ThreeVoters.n1), .refused("no"))
    }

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
        let replies = asks.map { receive($0) }
        #expect(replies == [nil, nil, nil] && queue.waiting.map(\.ask) == [asks[1]])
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
        _ = add(1)
        #expect(queue.waiting.count == 1)
        _ = try begin()
        _ = add(1)
        #expect(queue.waiting.isEmpty)
        _ = queue.settle(by: decree(1))
        _ = add(1)
        #expect(queue.waiting.count == 1)
    }

    @Test("the queue remembers 64 verdicts, and the time of the last one that it has forgotten")
    mutating func verdicts() {
        for number in 1...64 { remember(number, at: number) }
        let remembered = receive(order(1).ask)
        #expect(remembered == .refused("no") && !hasForgotten(since: 0))
        remember(65, at: 65)
        let forgotten = receive(order(1).ask)
        #expect(forgotten == nil && hasForgotten(since: 1) && !hasForgotten(since: 2))
    }

    @Test("a command that is being proposed gets a newer ticket, and hides no other command")
    mutating func ticketWhileProposed() throws {
        var ask = order(1).ask
        ask.attempt = Attempt(ticket: Ticket(ballot: .zero, sentAt: at(1)), since: 0)
        _ = receive(ask)
        _ = try begin()
        _ = add(2)
        ask.attempt?.ticket.sentAt = at(2)
        _ = receive(ask)
        _ = add(3)
        #expect(queue.proposed?.ask == ask && queue.waiting.map(\.id.number) == [2, 3])
    }

    @Test("only a decree of its own rules out earlier proposals, until the ballots are given up")
    mutating func earlierProposals() {
        var replies = [refuseDoubtful()]
        queue.willPropose(pendingValue: true)
        _ = queue.settle(by: decree(nil))
        #expect(queue.needsDecree)
        replies.append(refuseDoubtful())
        queue.willPropose(pendingValue: false)
        _ = queue.settle(by: decree(nil))
        replies.append(refuseDoubtful())
        #expect(!queue.needsDecree)
        _ = queue.removeAll()
        replies.append(refuseDoubtful())
        #expect(replies == [.noLeader, .noLeader, .refused("no"), .noLeader])
        _ = queue.removeAll()
        #expect(!queue.needsDecree)
    }

    @Test("answering the same command again evicts no other answer")
    mutating func repeatedAnswer() {
        for time in 1...65 { remember(1, at: time) }
        #expect(!hasForgotten(since: 0))
    }
}
