// SPDX-License-Identifier: Apache-2.0

import Paxos
import Testing

@testable import Election
@testable import Scenarios

/// R25, recovery. Both servers of a pair are lost, and the cluster is recovered on its witness, n3.
@Suite("a recovery on a witness") struct RecoveredWitnessTests {
    private let stage = Stage()

    private var leaders: [String] { stage.hosts.filter { $0.leads(stage.now) }.map(\.label) }
    private var roles: [VotingRole] { stage["n3"].record.decided?.state.members.map(\.role) ?? [] }

    private func recoverN3(of hosts: String = "n1 n2 n3:witness") throws {
        stage.run("cluster \(hosts) lease=400ms", "crash")
        let host = stage["n3"]
        let decided = try #require(host.record.decided)
        let state = try host.record.root(keeping: ["n1", "n2"], after: decided, wallClock: 0)
        host.record = host.record.recovered(by: Decree(state, digest: StoryDigest.self))
        stage.run("start n3", "advance 2s")
        #expect(leaders == ["n3"])
    }

    private func join(_ name: String) { stage.run("wipe \(name)", "start \(name)", "advance 3s") }

    @Test("the first server that joins leads, and the witness is a witness again")
    func firstServer() throws {
        try recoverN3()
        join("n1")
        #expect(leaders == ["n1"] && roles == [.voter, .observer, .witness])
        #expect(stage["n3"].member(named: "n3")?.asked == nil)
        join("n2")
        #expect(leaders == ["n1"] && roles == [.voter, .voter, .witness])
        #expect(stage.violations.isEmpty)
    }

    @Test("after a recovery on a server, a second host still waits for a third")
    func server() throws {
        try recoverN3(of: "n1 n2 n3")
        join("n1")
        #expect(leaders == ["n3"] && roles == [.observer, .observer, .voter])
    }

    @Test("a host that may not lead gets no vote beside the witness")
    func mayNotLead() throws {
        try recoverN3(of: "n1 n2:0 n3:witness")
        join("n2")
        #expect(leaders == ["n3"] && roles == [.observer, .observer, .voter])
    }

    @Test("a witness that runs programs hands over only when they have ended")
    func held() throws {
        try recoverN3()
        stage.run("held n3")
        join("n1")
        #expect(leaders == ["n3"] && roles == [.voter, .observer, .voter])
        stage.run("letgo n3", "advance 1s")
        #expect(leaders == ["n1"] && roles == [.voter, .observer, .witness])
        #expect(stage.violations.isEmpty)
    }

    @Test("a witness that has the job keeps it until a server has it too")
    func serverWithoutJob() throws {
        try recoverN3()
        stage.run("units n3", "wipe n1", "start n1", "nounits n1", "advance 3s")
        #expect(leaders == ["n3"] && roles == [.voter, .observer, .voter])
        stage.run("units n1", "advance 1s")
        #expect(leaders == ["n1"] && roles == [.voter, .observer, .witness])
    }

    @Test("a witness that an operator has made a voter keeps leading")
    func madeVoter() throws {
        try recoverN3()
        stage.run("ask n3 set n3 role=voter", "advance 100ms")
        join("n1")
        join("n2")
        #expect(leaders == ["n3"] && roles == [.voter, .voter, .voter])
    }
}
