// SPDX-License-Identifier: Apache-2.0

import ElectTypes
import Paxos
@testable import Session
import Testing

// The three messages of a handshake between two hosts, and messages that an attacker has changed.

@Suite("Two hosts meet")
struct HandshakeTests {
    @Test("both learn the other's identity and can exchange messages")
    func meet() throws {
        var network = SessionNetwork.pair()
        let ours = try #require(network.hosts[0].established.first)
        let theirs = try #require(network.hosts[1].established.first)
        #expect(
            ours.peer
                == PeerIdentity(
                    key: network.hosts[1].key,
                    name: "beta",
                    versions: SessionNetwork.versions
                )
        )
        #expect(theirs.peer.key == network.hosts[0].key && theirs.peer.name == "alpha")
        #expect(ours.role == .initiator && theirs.role == .responder)
        #expect(network.hosts[0].hellos == ["beta: hello 1"])
        #expect(network.hosts[1].hellos == ["alpha: hello 1"])
        network.say("good morning", from: 0, to: 1)
        network.say("good evening", from: 1, to: 0)
        network.deliver()
        #expect(network.hosts[1].heard == ["good morning"])
        #expect(network.hosts[0].heard == ["good evening"])
        #expect(network.hosts.allSatisfy { $0.sessions.drops.total == 0 })
        #expect(
            network.hosts[0].sessions.outgoingHandshakes.isEmpty
                && network.hosts[1].sessions.halfOpen.isEmpty
        )
    }

    @Test("the same keys and random numbers make the same bytes")
    func repeats() {
        #expect(SessionNetwork.pair(seed: 5).recorded == SessionNetwork.pair(seed: 5).recorded)
        #expect(SessionNetwork.pair(seed: 5).recorded != SessionNetwork.pair(seed: 6).recorded)
    }

    @Test("messages and names are always encrypted")
    func clear() {
        var network = SessionNetwork.pair()
        network.say("attack at dawn", from: 0, to: 1)
        for packet in network.recorded {
            let text = String(decoding: packet.bytes, as: UTF8.self)
            for word in ["attack", "hello", "alpha", "beta"] { #expect(!text.contains(word)) }
        }
    }

    @Test("no reply is larger than its request")
    func sizes() {
        var network = SessionNetwork("alpha", "beta")
        network.hosts[0].saysHello = false
        network.begin(0, with: 1)
        let question = network.queue[0].bytes.count
        network.hand(network.queue.removeFirst())
        #expect(network.queue.map(\.bytes.count) == [question])
        #expect(question == DatagramSize.message1)
    }

    @Test("a host with another cluster key gets no reply")
    func wrongKey() {
        var network = SessionNetwork("alpha")
        network.add("beta", ring: KeyRing(SessionNetwork.clusterKey(8)))
        network.introduceAll()
        network.begin(0, with: 1)
        network.deliver()
        #expect(network.recorded.count == 1)
        #expect(network.hosts[1].sessions.drops[.badProof] == 1)
        #expect(network.hosts[1].sessions.halfOpen.isEmpty)
        #expect(network.hosts[1].events.isEmpty)
    }

    @Test(
        "a handshake with one changed byte, in any of its messages, changes nothing",
        arguments: 0..<3
    )
    func tampered(number: Int) throws {
        var network = SessionNetwork("alpha", "beta")
        network.hosts[0].saysHello = number == 2
        network.begin(0, with: 1)
        for _ in 0..<number { network.hand(network.queue.removeFirst()) }
        let genuine = network.queue[0]
        let receiver = number == 1 ? 0 : 1
        // The Hello after message 3 has its own test.
        let length = number == 2 ? DatagramSize.message3 : genuine.bytes.count
        let before = network.hosts[receiver].sessions.standing
        for position in 0..<length {
            var changed = genuine
            changed.bytes[position] ^= 0x10
            network.hand(changed)
        }
        #expect(network.queue == [genuine])
        #expect(network.hosts[receiver].sessions.standing == before)
        let drops = network.hosts[receiver].sessions.drops
        #expect(drops.total == UInt64(length))
        // The HMAC detects all changes except those of version, kind and the receiver's number.
        #expect(drops[.badProof] == UInt64(length - (number == 0 ? 2 : 6)))
        #expect(network.hosts[receiver].events.isEmpty)
        // The genuine message still works.
        network.hosts[0].saysHello = true
        network.deliver()
        #expect(network.hosts[1].established.count == 1)
    }

    @Test("a public key of low order is rejected without a reply")
    func weakKey() {
        var network = SessionNetwork("alpha", "beta")
        let key = HandshakeKey(SessionNetwork.clusterKey(7))
        var noise = SymmetricState(protocolName: HandshakePattern.xxPSK3.protocolName)
        noise.mixHash(handshakePrologue)
        let weak = [UInt8](repeating: 0, count: 32)
        var datagram: [UInt8] =
            [datagramVersion, DatagramKind.message1.rawValue, 1, 2, 3, 4] + weak
        noise.mixHash(weak)
        noise.mixKey(PublicKey(weak) ?? network.hosts[0].key)
        let padding = [UInt8](repeating: 0, count: DatagramSize.message1Padding)
        datagram += noise.encryptAndHash(padding)
        key.addProof(to: &datagram)
        let packet = SessionNetwork.Packet(
            from: network.hosts[0].endpoint,
            to: network.hosts[1].endpoint,
            bytes: datagram
        )
        network.hand(packet)
        #expect(network.queue.isEmpty)
        #expect(network.hosts[1].sessions.drops[.handshake] == 1)
    }

    @Test("an unexpected peer gets a session, and the owner is told")
    func unexpected() throws {
        var network = SessionNetwork("alpha", "beta", "gamma")
        network.introduceAll()
        network.isLost = { [beta = network.hosts[1].endpoint] in $0.to == beta }
        network.begin(0, at: [network.hosts[2].endpoint], expecting: network.hosts[1].key)
        network.deliver()
        let session = try #require(network.hosts[0].established.first)
        #expect(session.peer.name == "gamma")
        #expect(
            network.hosts[0].events.contains(
                .unexpectedPeer(
                    expected: network.hosts[1].key,
                    found: session,
                    from: network.hosts[2].endpoint
                )
            )
        )
        // The host at that address may lose its disk, and must then be found at once.
        network.skip(.seconds(6))
        _ = network.hosts[0].sessions.wake(at: network.now, using: &network.random)
        #expect(network.hosts[0].sessions.outgoingHandshakes.isEmpty)
        #expect(network.suspect(1, by: 0).count == 1)
    }

    @Test("a peer whose datagram is overdue is called at once, and from then on twice a second")
    func overdue() {
        var network = SessionNetwork.pair()
        network.hosts[0].sessions.lease = .seconds(60)
        func calls(during span: TimeSpan) -> Int {
            let before = network.recorded.count
            network.pass(span)
            return network.recorded[before...].count { $0.kind == .message1 }
        }
        network.hosts[0].sessions.expect(network.hosts[1].key, at: network.now)
        network.say("in time", from: 1, to: 0)
        network.deliver()
        #expect(calls(during: .seconds(5)) == 0)

        network.isLost = { _ in true }
        network.hosts[0].sessions.expect(network.hosts[1].key, at: network.now)
        #expect(calls(during: .milliseconds(390)) == 0)
        #expect(calls(during: .milliseconds(15)) == 1)
        network.pass(.seconds(600))
        #expect(calls(during: .seconds(10)) == 20)
    }

    @Test("a peer is found at its new address even if another host replies at the old one")
    func movedAway() {
        var network = SessionNetwork("alpha", "beta", "gamma")
        network.introduceAll()
        network.begin(0, at: [network.hosts[2].endpoint], expecting: network.hosts[1].key)
        network.deliver()
        #expect(network.hosts[0].established.map(\.peer.name) == ["gamma", "beta"])
        #expect(network.hosts[0].sessions.outgoingHandshakes.isEmpty)
    }

    @Test("a host that reaches itself reports that and stops")
    func ourselves() {
        var network = SessionNetwork("alpha")
        let endpoint = network.hosts[0].endpoint
        network.begin(0, at: [endpoint], expecting: nil)
        network.deliver()
        #expect(network.hosts[0].events == [.reachedOurselves(endpoint)])
        #expect(network.hosts[0].sessions.drops[.ourselves] == 1)
        #expect(network.hosts[0].sessions.outgoingHandshakes.isEmpty)
        #expect(network.hosts[0].established.isEmpty)
    }

    @Test("a handshake tells since when the peer is known to be alive")
    func begun() throws {
        var network = SessionNetwork("alpha", "beta")
        let start = network.now
        network.begin(0, with: 1)
        network.skip(TimeSpan(nanoseconds: 30))
        network.hand(network.queue.removeFirst())
        network.skip(TimeSpan(nanoseconds: 40))
        network.hand(network.queue.removeFirst())
        network.skip(TimeSpan(nanoseconds: 50))
        network.deliver()
        let ours = try #require(network.hosts[0].established.first)
        let theirs = try #require(network.hosts[1].established.first)
        #expect(ours.begun == start && ours.established == start + TimeSpan(nanoseconds: 70))
        #expect(
            theirs.begun == start + TimeSpan(nanoseconds: 30)
                && theirs.established == start + TimeSpan(nanoseconds: 120)
        )
    }
}
