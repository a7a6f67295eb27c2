// SPDX-License-Identifier: Apache-2.0

import GoldenFile
import Paxos
import Testing

@testable import Election

@Suite("the queue of commands") struct CommandQueueTests {
    private var queue = CommandQueue()

    private func at(_ milliseconds: Int) -> Instant { .zero + .milliseconds(milliseconds) }

    private func order(_ number: UInt64) -> Order {
        Order(ask: Ask(id: RequestID(number), command: .resume), from: ThreeVoters.n1)
    }

    /// The decree that carried out this command.
    private func decree(_ number: UInt64?) -> Decree {
        var state = ThreeVoters.decree().state
        state.lastRequest = number.map { RequestID($0) }
        return Decree(state, digest: ToyDigest.self)
    }

    private mutating func add(_ number: UInt64) -> Bool { queue.add(order(number), until: .never) }

    private mutating func forward(_ number: UInt64) {
        queue.forward(
            order(number).ask,
            to: ThreeVoters.n1,
            patience: .milliseconds(100),
            at: .zero
        )
    }

    /// Begins the next command.
    private mutating func begin() throws -> Order {
        let next = queue.next()
        let order = try #require(next)
        queue.begin(order)
        return order
    }

    @Test("one command is in hand at a time, and waits again if another value was chosen")
    mutating func inHand() throws {
        let areAdded = [add(1), add(2)]
        #expect(areAdded == [true, true])
        let first = try begin()
        let second = queue.next()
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

    @Test("a copy of a command is known while the command waits, and after it was answered")
    mutating func copies() throws {
        _ = add(1)
        #expect(queue.contains(RequestID(1)))
        _ = try begin()
        #expect(queue.contains(RequestID(1)))
        _ = queue.settle(by: decree(1))
        #expect(!queue.contains(RequestID(1)) && queue.answer(to: RequestID(1)) == nil)
        queue.remember(AskAnswer(id: RequestID(1), outcome: .done(slot: 6)))
        for number in 2...64 {
            queue.remember(AskAnswer(id: RequestID(UInt64(number)), outcome: .noLeader))
        }
        #expect(queue.answer(to: RequestID(1))?.outcome == .done(slot: 6))
        queue.remember(AskAnswer(id: RequestID(65), outcome: .noLeader))
        #expect(queue.answer(to: RequestID(1)) == nil, "64 answers are remembered")
    }

    @Test("a forwarded command in doubt is not sent again")
    mutating func inDoubt() {
        for number: UInt64 in 1...3 { forward(number) }
        let isOver = queue.settle(
            by: AskAnswer(id: RequestID(1), outcome: .noLeader),
            until: at(100)
        )
        #expect(!isOver)
        #expect(queue.next(for: ThreeVoters.n1, after: RequestID(2))?.id == RequestID(3))
    }

    @Test("commands that wait for programs are called off, except a stop")
    mutating func callOff() {
        var stop = order(2)
        stop.isStop = true
        for order in [stop, order(1)] { queue.waitForHolders(order, thenUntil: .never) }
        _ = add(3)
        let calledOff = queue.callOff()
        #expect(calledOff.map(\.id.number) == [1])
        #expect(queue.waiting.map(\.id.number) == [2, 3])
    }

    @Test(
        "the next decree shows the result of a former leader's command",
        arguments: [true, false]
    )
    mutating func doubt(isDone: Bool) {
        forward(1)
        let answer = AskAnswer(id: RequestID(1), outcome: .noLeader)
        let isOver = queue.settle(by: answer, until: at(500))
        #expect(!isOver && queue.deadline == at(500))
        let answers = queue.settleForwarded(by: decree(isDone ? 1 : 2))
        #expect(answers.map(\.outcome) == [isDone ? .done(slot: 5) : .noLeader])
        #expect(!queue.isForwarding)
    }

    @Test("a decree settles the command that it has carried out, and no other")
    mutating func carriedOut() {
        for id in [UInt64(1), 2] { forward(id) }
        #expect(queue.settleForwarded(by: decree(2)).map(\.outcome) == [.done(slot: 5)])
        #expect(queue.next(for: ThreeVoters.n1, after: RequestID(0))?.id == RequestID(1))
        #expect(queue.next(for: ThreeVoters.n1, after: RequestID(1)) == nil)
    }

    private func heard(until: Int) -> HeardLeader {
        HeardLeader(leader: ThreeVoters.n1, slot: 5, until: at(until))
    }

    @Test("a forwarded command has time while the leader is heard, but not forever")
    mutating func patience() {
        forward(1)
        let early = queue.expire(at: at(100), leader: heard(until: 200))
        #expect(early.isEmpty && queue.deadline == at(200))
        let later = queue.expire(at: at(200), leader: heard(until: 9_000_000))
        #expect(later.isEmpty && queue.deadline == at(3_605_000))
        let end = queue.expire(at: at(3_605_000), leader: heard(until: 9_000_000))
        #expect(end == [RequestID(1)] && !queue.isForwarding)
    }
}
