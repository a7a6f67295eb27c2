// SPDX-License-Identifier: Apache-2.0

// A host without the cluster key must not change anything, get a useful reply, or use up a limit.

import ElectTypes
import Paxos
import Testing

@testable import Session

@Suite("Hosts without the cluster key")
struct StrangerTests {
    private let source = SocketAddress(ipv4: (192, 0, 2, 66), port: 666)

    /// The host under attack has a session, a half-open handshake, and a handshake that it started.
    private func busy() -> SessionNetwork {
        var network = SessionNetwork("alpha", "beta", "gamma", seed: 3)
        network.introduceAll()
        network.begin(0, with: 1)
        network.deliver()
        network.begin(2, with: 0)
        network.hand(network.queue.removeFirst())
        network.begin(0, with: 2)
        network.queue = []
        return network
    }

    @Test(
        "random bytes change nothing, get no reply and are counted",
        arguments: 0..<8
    )
    func garbage(shape: UInt64) {
        var network = busy()
        var random = SeededRandom(seed: 40 + shape)
        let before = network.hosts[0].sessions.standing
        let drops = network.hosts[0].sessions.drops.total
        for length in 0...1_500 {
            var bytes = random.bytes(length)
            // Some are random, and some have a valid version and kind.
            if shape > 0, length > 0 { bytes[0] = datagramVersion }
            if shape > 1, length > 1 { bytes[1] = UInt8(shape - 1) }
            network.hand(
                SessionNetwork.Packet(from: source, to: network.hosts[0].endpoint, bytes: bytes)
            )
        }
        #expect(network.hosts[0].sessions.standing == before, "seed \(40 + shape)")
        #expect(network.hosts[0].sessions.drops.total == drops + 1_501)
        #expect(network.queue.isEmpty)
    }

    @Test("random bytes with valid numbers change nothing either")
    func garbageWithIndex() {
        var network = busy()
        var random = SeededRandom(seed: 50)
        let before = network.hosts[0].sessions.standing
        let sessions = network.hosts[0].sessions
        let indices =
            sessions.peers.flatMap { $0.sessions.map(\.localIndex) }
            + sessions.outgoingHandshakes.map(\.attempt.localIndex)
            + sessions.halfOpen.map(\.attempt.localIndex)
        #expect(indices.count == 3)
        for index in indices {
            for kind in UInt8(1)...5 {
                for length in stride(from: 6, through: 1_200, by: 7) {
                    var bytes = random.bytes(length)
                    bytes[0] = datagramVersion
                    bytes[1] = kind
                    bytes.replace(littleEndian: index, at: 2)
                    network.hand(
                        SessionNetwork.Packet(
                            from: source,
                            to: network.hosts[0].endpoint,
                            bytes: bytes
                        )
                    )
                }
            }
        }
        #expect(network.hosts[0].sessions.standing == before)
        #expect(network.queue.isEmpty)
    }

    @Test("every changed bit of a datagram is detected")
    func everyBit() {
        var network = SessionNetwork.pair()
        network.say("guarded", from: 0, to: 1)
        let genuine = network.queue.removeFirst()
        // Use another source address, so that no handshake is started because of it.
        for position in genuine.bytes.indices {
            for bit in 0..<8 {
                var changed = genuine
                changed.from = source
                changed.bytes[position] ^= 1 << bit
                network.hand(changed)
            }
        }
        for length in 0..<genuine.bytes.count {
            var cut = genuine
            cut.from = source
            cut.bytes = [UInt8](cut.bytes[..<length])
            network.hand(cut)
        }
        #expect(network.hosts[1].heard.isEmpty)
        #expect(network.hosts[1].sessions.drops.total == UInt64(9 * genuine.bytes.count))
        network.hand(genuine)
        #expect(network.hosts[1].heard == ["guarded"])
    }

    @Test("a datagram that returns to its sender is rejected")
    func reflected() {
        var network = SessionNetwork.pair()
        network.say("echo", from: 0, to: 1)
        let packet = network.queue.removeFirst()
        let mine = network.hosts[0].sessions.peers[0].sessions[0].localIndex
        var reflected = SessionNetwork.Packet(from: source, to: packet.from, bytes: packet.bytes)
        reflected.bytes.replace(littleEndian: mine, at: 2)
        network.hand(reflected)
        #expect(network.hosts[0].heard.isEmpty)
    }

    @Test(
        "there are at most 64 half-open handshakes, 4 from one address, and always room for a member"
    )
    func halfOpen() {
        var network = SessionNetwork("alpha", "beta")
        network.introduceAll()
        // An attacker has recorded messages 1 of a peer, and sends them from many addresses.
        func recorded() -> [UInt8] {
            network.hosts[1].sessions.outgoingHandshakes = []
            network.begin(1, with: 0)
            return network.queue.removeLast().bytes
        }
        func play(from source: SocketAddress) {
            let packet = SessionNetwork.Packet(
                from: source,
                to: network.hosts[0].endpoint,
                bytes: recorded()
            )
            network.hand(packet)
            network.queue = []
        }
        for _ in 0..<6 { play(from: source) }
        #expect(network.hosts[0].sessions.halfOpen.count == 4)
        #expect(network.hosts[0].sessions.drops[.tooManyHalfOpen] == 2)
        for number in 0..<100 {
            play(from: SocketAddress(ipv4: (192, 0, 2, UInt8(number)), port: 1))
        }
        #expect(network.hosts[0].sessions.halfOpen.count == 64)
        #expect(network.hosts[0].sessions.drops[.tooManyHalfOpen] == 42)
        network.hosts[1].sessions.outgoingHandshakes = []
        network.begin(1, with: 0)
        network.deliver()
        #expect(network.hosts[0].established.count == 1)
        #expect(network.hosts[0].sessions.halfOpen.count == 63)
        // After five seconds all of these handshakes are forgotten.
        network.skip(.seconds(5))
        play(from: source)
        #expect(network.hosts[0].sessions.halfOpen.count == 1)
    }

    @Test("a recorded message 1 gets a limited number of replies")
    func answers() {
        var network = SessionNetwork("alpha", "beta")
        network.begin(1, with: 0)
        let packet = network.queue.removeFirst()
        for _ in 0..<1_000 { network.hand(packet) }
        #expect(network.queue.count == 128)
        #expect(network.hosts[0].sessions.drops[.tooManyHalfOpen] == 872)
    }

    @Test("a new peer replaces the one that is not a member and was silent for longest")
    func tooManyPeers() {
        var network = SessionNetwork("hub", "member", "first", "second", "third")
        network.hosts[0].sessions.limits.peersMax = 3
        network.hosts[0].sessions.setEndpoints(
            [network.hosts[1].endpoint],
            of: network.hosts[1].key
        )
        for host in 1...3 {
            network.begin(host, with: 0)
            network.deliver()
            network.skip(.microseconds(1))
        }
        network.say("me again", from: 2, to: 0)
        network.deliver()
        network.begin(4, with: 0)
        network.deliver()
        let known = (0...4).filter {
            network.hosts[0].sessions.session(with: network.hosts[$0].key) != nil
        }
        #expect(known == [1, 2, 4])
        for host in [2, 4] {
            let endpoint = network.hosts[host].endpoint
            network.hosts[0].sessions.setEndpoints([endpoint], of: network.hosts[host].key)
        }
        network.begin(3, with: 0)
        network.deliver()
        #expect(network.hosts[0].sessions.drops[.tooManyPeers] > 0)
        #expect(network.hosts[0].sessions.peers.count == 3)
    }

    @Test("the counts are printed by name, without zeros")
    func counts() {
        var network = SessionNetwork("alpha")
        #expect("\(network.hosts[0].sessions.drops)" == "")
        for bytes: [UInt8] in [[9, 1], [], [1]] {
            network.hand(
                SessionNetwork.Packet(from: source, to: network.hosts[0].endpoint, bytes: bytes)
            )
        }
        #expect("\(network.hosts[0].sessions.drops)" == "malformed=2 version=1")
        #expect(network.hosts[0].sessions.drops.total == 3)
    }
}
