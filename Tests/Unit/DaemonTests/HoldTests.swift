// SPDX-License-Identifier: Apache-2.0

import Control
import Election
import FakeElectd
import ForkIsolation
import JobRules
import JobTypes
import Linux
import Testing

@testable import Daemon

@Suite("programs that hold the leadership of their host", .closesDescriptors)
struct HoldTests {
    private let server: SocketUnderTest
    private let holder: Caller
    private let now = Instant.now()

    /// Starts with a host that leads, and a program that holds the leadership.
    init() throws {
        server = try SocketUnderTest()
        server.jobClock = now
        server.answer = FakeElectd.Samples.answer(.leader, leader: "db1", epoch: 6)
        holder = try server.connect()
        try holder.send(Call(.hold, more: true))
    }

    private func change(_ change: (SocketUnderTest) -> Void) {
        change(server)
        server.stepJobControl()
    }

    /// The states in the replies to the holder. `…` means that more replies follow.
    private func words() throws -> [String] {
        try holder.replies().map { text in
            let reply = try Reply<HoldReply>(Array(text.utf8))
            return reply.content.state.rawValue + (reply.continues ? "…" : "")
        }
    }

    @Test("on the leader a program holds the leadership at once, and learns the epoch")
    func atOnce() throws {
        let replies = try holder.replies()
        #expect(replies.count == 1)
        let reply = try Reply<HoldReply>(Array(replies[0].utf8))
        #expect(reply.continues)
        #expect(reply.content.state == .held)
        #expect(reply.content.epoch == 6)
        #expect(reply.content.validUntil == server.answer.validUntil)
        #expect(reply.content.letGoBy == nil)
        #expect(server.heldWords == [true])
    }

    @Test("on another host a program holds the leadership when that host becomes leader")
    func later() throws {
        let server = try SocketUnderTest()
        server.jobClock = now
        let holder = try server.connect()
        try holder.send(Call(.hold, more: true))
        #expect(try holder.replies().isEmpty)
        #expect(server.heldWords.isEmpty)
        server.answer = FakeElectd.Samples.answer(.leader, leader: "db1", epoch: 6)
        server.stepJobControl()
        #expect(try holder.replies().count == 1)
        #expect(server.heldWords == [true])
    }

    @Test(
        "before a hand-over the program is asked to let go by a deadline, and its end is noticed at once"
    )
    func letsGo() throws {
        #expect(try words() == ["held…"])
        change { $0.handsOver = true }
        let replies = try holder.replies()
        #expect(replies.count == 1)
        let reply = try Reply<HoldReply>(Array(replies[0].utf8)).content
        #expect(reply.state == .letGo)
        #expect(reply.letGoBy == UInt64(now + .seconds(5)))
        #expect(server.heldWords == [true])
        holder.close()
        try server.settle()
        #expect(server.heldWords == [true, false])
        #expect(server.overdue == 0)
    }

    @Test("a hand-over waits for all holders")
    func last() throws {
        let other = try server.connect()
        try other.send(Call(.hold, more: true))
        change { $0.handsOver = true }
        holder.close()
        try server.settle()
        #expect(server.heldWords == [true])
        other.close()
        try server.settle()
        #expect(server.heldWords == [true, false])
    }

    @Test("a program that asks during a hand-over waits for the next leadership of its host")
    func tooLate() throws {
        change { $0.handsOver = true }
        let late = try server.connect()
        try late.send(Call(.hold, more: true))
        #expect(try late.replies().isEmpty)
        holder.close()
        try server.settle()
        #expect(server.heldWords == [true, false])
        #expect(try late.replies().isEmpty)
        change { $0.handsOver = false }
        #expect(try late.replies().count == 1)
        #expect(server.heldWords == [true, false, true])
    }

    @Test("a hand-over stops waiting for a program that does not let go in time, and warns")
    func overdue() throws {
        change {
            $0.jobControl.holdLimit = .zero
            $0.handsOver = true
        }
        server.stepJobControl()
        #expect(server.heldWords == [true, false])
        #expect(server.overdue == 1)
        #expect(try words() == ["held…", "let_go…"])
        change { $0.answer = FakeElectd.Samples.answer(.follower, epoch: 7) }
        #expect(try words() == ["lost"])
    }

    @Test("after a restart, a hand-over waits until programs had the time to connect again")
    func returning() throws {
        let server = try SocketUnderTest()
        server.jobClock = now
        server.answer = FakeElectd.Samples.answer(.leader, leader: "db1", epoch: 6)
        server.handsOver = true
        server.jobControl.resume(
            PreviousProcess(leaseEnd: .never),
            longestLease: .zero,
            at: now
        )
        server.stepJobControl(at: now)
        #expect(server.heldWords == [true])
        let holder = try server.connect()
        try holder.send(Call(.hold, more: true))
        #expect(try holder.replies().count == 1)
        let end = server.jobControl.deadline
        server.stepJobControl(at: end)
        let reply = try Reply<HoldReply>(Array(#require(holder.replies().first).utf8))
        #expect(reply.content.state == .letGo)
        holder.close()
        try server.settle()
        #expect(server.heldWords == [true, false])
    }

    @Test("after a restart without such programs, a hand-over waits only for that time")
    func noneReturns() throws {
        let server = try SocketUnderTest()
        server.jobClock = now
        server.answer = FakeElectd.Samples.answer(.leader, leader: "db1", epoch: 6)
        server.jobControl.resume(
            PreviousProcess(leaseEnd: .never),
            longestLease: .zero,
            at: now
        )
        server.stepJobControl(at: now)
        server.stepJobControl(at: server.jobControl.deadline)
        #expect(server.heldWords == [true, false])
    }

    @Test("after a restart, the time limit of units begins when electd-switch can be asked")
    func unitsReturning() throws {
        server.unitsMayRun = true
        server.jobControl.holdLimit = .milliseconds(1)
        server.handsOver = true
        server.jobControl.resume(
            PreviousProcess(leaseEnd: .never),
            longestLease: .zero,
            at: now
        )
        server.stepJobControl(at: now)
        server.stepJobControl(at: now + .milliseconds(500))
        #expect(server.aborts == 0)
        #expect(try words() == ["held…"])
        server.stepJobControl(at: now + .milliseconds(1_000))
        #expect(server.aborts == 0)
        #expect(try words() == ["let_go…"])
        server.stepJobControl(at: now + .milliseconds(1_001))
        #expect(server.aborts == 1)
    }

    @Test("a hand-over waits for the units of the target, even if no program holds the leadership")
    func units() throws {
        holder.close()
        try server.settle()
        change { $0.unitsMayRun = true }
        #expect(server.heldWords == [true, false, true])
        change { $0.handsOver = true }
        #expect(server.jobControl.deadline == now + server.jobControl.holdLimit)
        change { $0.unitsMayRun = false }
        #expect(server.heldWords == [true, false, true, false])
        #expect(server.aborts == 0)
    }

    @Test("no deadline is left if the lease ends while a hand-over waits for units")
    func leaseEndsDuringTheWait() throws {
        change {
            $0.unitsMayRun = true
            $0.handsOver = true
        }
        change { $0.answer = FakeElectd.Samples.answer(.unsure) }
        #expect(server.jobControl.deadline == .never)
        change { $0.unitsMayRun = false }
        #expect(server.jobControl.deadline == .never)
    }

    @Test(
        "a failed demotion calls a transfer off at once, but not a stop",
        arguments: [false, true]
    )
    func failedDemotion(isStopping: Bool) throws {
        if isStopping { server.jobControl.stop() }
        change {
            $0.unitsMayRun = true
            $0.handsOver = true
        }
        holder.close()
        try server.settle()
        change { $0.hasFailedDemotion = true }
        #expect(server.aborts == (isStopping ? 0 : 1))
        #expect(server.heldWords == (isStopping ? [true, false] : [true]))
    }

    @Test(
        "a transfer is called off if the units do not stop in time, and electd-switch keeps its hold"
    )
    func unitsTooLate() throws {
        change {
            $0.unitsMayRun = true
            $0.jobControl.holdLimit = .milliseconds(1)
            $0.handsOver = true
        }
        #expect(try words() == ["held…", "let_go…"])
        change { $0.jobClock = now + .milliseconds(1) }
        #expect(server.aborts == 1)
        #expect(try words().last == "held…")
        #expect(server.heldWords == [true])
    }

    @Test("a stop kills the units after their time limit, and waits for their end")
    func unitsKilled() throws {
        change {
            $0.unitsMayRun = true
            $0.jobControl.holdLimit = .milliseconds(1)
            $0.jobControl.stop()
            $0.handsOver = true
        }
        #expect(try words() == ["held…", "let_go…"])
        change { $0.jobClock = now + .milliseconds(1) }
        #expect(try words() == ["lost"])
        #expect(server.heldWords == [true])
        change { $0.unitsMayRun = false }
        #expect(server.heldWords == [true, false])
        #expect(server.aborts == 0)
    }

    @Test("a stop announces itself, and releases no voter while units may run")
    func unitsOutlastStop() throws {
        holder.close()
        try server.settle()
        change { $0.unitsMayRun = true }
        change { $0.jobControl.stop() }
        #expect(server.jobControl.stopRequest == .final && !server.hasStopped)
        server.stepJobControl(at: now + .seconds(10))
        #expect(server.hasStopped && server.heldWords.last == true)
    }

    @Test("a hand-over that is called off leaves the hold unchanged")
    func calledOff() throws {
        change { $0.handsOver = true }
        change { $0.handsOver = false }
        #expect(try words() == ["held…", "let_go…", "held…"])
        #expect(server.heldWords == [true])
    }

    @Test("the hold ends with the lease, and the same connection can ask for another one")
    func lost() throws {
        change { $0.answer = FakeElectd.Samples.answer(.unsure) }
        #expect(try words() == ["held…", "lost"])
        #expect(server.heldWords == [true, false])
        try holder.send(Call(.hold, more: true))
        #expect(try words().isEmpty)
        change { $0.answer = FakeElectd.Samples.answer(.leader, leader: "db1", epoch: 8) }
        #expect(try words() == ["held…"])
    }

    @Test("a new epoch of the same host is a new hold")
    func nextEpoch() throws {
        change { $0.answer = FakeElectd.Samples.answer(.leader, leader: "db1", epoch: 8) }
        #expect(try words() == ["held…", "lost"])
    }

    @Test("the reason of an unready program is cut, and has no control characters")
    func reason() throws {
        let long = "a\nb" + String(repeating: "c", count: 300)
        try server.connect().sendAndGo(
            SetReady(name: "electd:x", isReady: false, reason: long, milliseconds: 60_000).bytes()
        )
        #expect(
            server.jobControl.readiness.reasons.map(\.text) == [
                "a b" + String(repeating: "c", count: 197)
            ]
        )
    }

    @Test("a reason is not cut inside a character")
    func reasonInAnotherScript() throws {
        let long = String(repeating: "界", count: 100)
        try server.connect().sendAndGo(
            SetReady(name: "electd:x", isReady: false, reason: long, milliseconds: 60_000).bytes()
        )
        #expect(server.jobControl.readiness.reasons.map(\.text) == [String(long.prefix(66))])
    }

    @Test("a hold needs no permission to change things; a oneway or single-reply call is refused")
    func rights() throws {
        let server = try SocketUnderTest(mayChange: false)
        server.answer = FakeElectd.Samples.answer(.leader, leader: "db1", epoch: 6)
        let caller = try server.connect()
        try caller.send(Call(.hold))
        #expect(try caller.replies().first?.contains("ExpectedMore") == true)
        try caller.send(Call(.hold, more: true))
        #expect(try caller.replies().first?.contains(#""state":"held""#) == true)
    }
}
