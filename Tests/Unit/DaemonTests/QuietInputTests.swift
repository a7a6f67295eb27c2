// SPDX-License-Identifier: Apache-2.0

import ElectTypes
import Election
import ForkIsolation
import Glibc
import JobHost
import JobRules
import JobTypes
import Linux
import Paxos
import Testing

@testable import Daemon

@Suite("inputs after which the daemon may skip the job's step", .closesDescriptors)
struct QuietInputTests {
    /// A leader with the observer db2, whose messages the test invents. Its next heartbeat is far
    /// away, and it has no request to repeat, because a step that sends anything is not quiet.
    private func leader() throws -> NodeUnderTest {
        let settings = Settings(leaseMilliseconds: 60_000, heartbeatMilliseconds: 20_000)
        let host = try NodeUnderTest(settings: settings)
        while !host.node.leads { try host.turn() }
        let observer = MemberEntry(id: Samples.db2, role: .observer, addresses: ["10.0.0.2:7377"])
        let members = try #require(host.node.publisher.published.decree).state.members + [observer]
        host.node.ask(.members(members, id: RequestID(1)))
        while host.node.publisher.published.decree?.state.members.count != 2 { try host.turn() }
        try receive(.hello(Hello(run: 1, writeNumber: 1, heard: [], versions: 1...1)), on: host)
        _ = try stepFollowsAck(AckHints(), on: host)
        let deadline = host.node.replica.deadline ?? .never
        try #require(deadline > .now() + .seconds(5))
        return host
    }

    private func receive(_ body: Message.Body, on host: NodeUnderTest) throws {
        let decree = try #require(host.node.publisher.published.decree)
        let message = Message(cluster: decree.cluster, slot: decree.slot, body: body)
        host.node.step(.received(message, from: Samples.db2, session: .zero), at: .now())
    }

    /// Asks at time zero, so that the regular poll of the files cannot make the step due.
    private func isStepDue(on host: NodeUnderTest) -> Bool { host.node.job.isStepDue(at: .zero) }

    /// Runs a turn that receives only this ack.
    private func stepFollowsAck(_ hints: AckHints, on host: NodeUnderTest) throws -> Bool {
        let decree = try #require(host.node.publisher.published.decree)
        let ack = Ack(
            ballot: host.node.replica.inspect { $0.voterState.promised },
            slot: decree.slot,
            sentAt: .now(),
            lease: .zero,
            durableSlot: decree.slot,
            writeNumber: 1,
            hints: hints
        )
        try receive(.ack(ack), on: host)
        defer { host.node.finishTurn() }
        return isStepDue(on: host)
    }

    @Test("an ack without news needs no step")
    func noNews() throws {
        #expect(try !stepFollowsAck(AckHints(), on: leader()))
    }

    @Test("an ack that changes who is ready is reported in the same turn")
    func readiness() throws {
        let host = try leader()
        #expect(try stepFollowsAck(AckHints(isReady: false), on: host))
        #expect(try host.journal().hasSuffix("other members that are not ready: db2\n"))
        #expect(try stepFollowsAck(AckHints(isReady: true), on: host))
        #expect(try host.journal().hasSuffix("other members that are not ready: none\n"))
    }

    @Test("while any member has a job, no step is skipped")
    func jobOnAnotherHost() throws {
        let host = try leader()
        for _ in 0..<3 { #expect(try stepFollowsAck(AckHints(hasJob: true), on: host)) }
        #expect(host.node.replica.inspect { $0.jobState(at: .now()) }?.kind == .absent)
        #expect(try stepFollowsAck(AckHints(hasJob: false), on: host))
        #expect(host.node.replica.inspect { $0.jobState(at: .now()) }?.kind == JobState.Kind.none)
    }

    @Test("a host whose program waits for the leadership skips no step")
    func waitingProgram() throws {
        let host = try NodeUnderTest("db2")
        host.node.job.host.control.hold(1)
        host.node.finishTurn()
        host.node.job.replicaChanged(isQuiet: true)
        #expect(isStepDue(on: host))
    }

    @Test("units that may still run count as holders, even if they are no longer installed")
    func listedUnits() {
        var control = JobControl(holdLimit: .seconds(10))
        var facts = JobControl.Facts()
        #expect(!control.hasHolders)
        facts.files.units = .stopping([UnitName("removed.service")])
        _ = control.step(facts, at: .zero)
        #expect(control.hasHolders)
    }

    @Test("a renewal of the lease makes the job's step due, even if it has no effects")
    func renewal() throws {
        let settings = Settings(leaseMilliseconds: 60_000, heartbeatMilliseconds: 50)
        let host = try NodeUnderTest(settings: settings)
        while !host.node.leads { try host.turn() }
        let before = host.node.publisher.published
        let heartbeatAt = Instant.now() + settings.heartbeat
        while .now() < heartbeatAt { usleep(10_000) }
        host.node.step(.deadline, at: .now())
        #expect(host.node.publisher.published.validUntil > before.validUntil)
        #expect(isStepDue(on: host))
    }

    @Test("an input with effects makes the job's step due, even if it keeps the answer")
    func effects() throws {
        let host = try NodeUnderTest("db2")
        #expect(!isStepDue(on: host))
        host.node.step(.connected(Samples.db1), at: .now())
        #expect(isStepDue(on: host))
    }
}
