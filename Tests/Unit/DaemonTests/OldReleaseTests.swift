// SPDX-License-Identifier: Apache-2.0

import Control
import ElectTypes
import ForkIsolation
import Linux
import Paxos
import Testing
import Wire

@testable import Daemon
@testable import Election
@testable import Session

@Suite("a peer whose release is too old", .closesDescriptors)
struct OldReleaseTests {
    private let leader: NodeUnderTest
    private let other: NodeUnderTest

    init() throws {
        leader = try NodeUnderTest()
        while leader.node.leader(at: .now()).role != .leader { try leader.turn() }
        other = try NodeUnderTest("db2", join: leader.node.network.listening)
    }

    private func play(until isSo: () -> Bool) throws {
        while !isSo() {
            try leader.turn(limit: .milliseconds(2))
            try other.turn(limit: .milliseconds(2))
        }
    }

    /// Delivers the sender's Hello without the field `abilities`.
    private func greet(_ receiver: NodeUnderTest, asOld sender: NodeUnderTest) throws {
        let hello = sender.node.replica.inspect { $0.hello(to: receiver.node.me) }
        #expect(hello.release == Release.version)
        var bytes = Message(cluster: nil, slot: 0, body: .hello(hello)).encoded
        bytes.removeSubrange(try #require(bytes.firstRange(of: [4, 0, 1, 15])))
        bytes[3] -= 4
        let peer = PeerIdentity(key: sender.node.me.key, name: sender.node.me.name, versions: 1...1)
        let session = EstablishedSession(
            peer: peer,
            role: .responder,
            generation: 1,
            begun: .now(),
            established: .now()
        )
        let source = SocketAddress(ipv4: (127, 0, 0, 1), port: 9)
        receiver.node.handle([.message(bytes, over: session, from: source)], at: .now())
    }

    @Test("a member is named in the status and once in the journal, until it has been upgraded")
    func member() throws {
        try play { other.node.leader(at: .now()).role == .follower }
        try play { leader.node.status(at: .now()).members.count == 2 }
        for _ in 0..<2 { try greet(leader, asOld: other) }
        let status = leader.node.status(at: .now())
        #expect(status.withOldRelease == ["db2"])
        #expect(
            status.diagnosis?.text
                == "db2 last ran release 0.3.0 or older, whose messages this host ignores"
        )
        #expect(try leader.journal().ranges(of: "0.3.0 or older").count == 1)
        other.node.step(.connected(leader.node.me), at: .now())
        try play { leader.node.status(at: .now()).withOldRelease.isEmpty }
    }

    @Test("a host that cannot join says so, instead of blaming the network")
    func joining() throws {
        try greet(other, asOld: leader)
        let text = other.node.status(at: .now()).text
        #expect(text.contains("db1 last ran release 0.3.0 or older") && !text.contains("firewall"))
    }
}
