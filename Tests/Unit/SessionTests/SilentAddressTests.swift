// SPDX-License-Identifier: Apache-2.0

import ElectTypes
@testable import Session
import Testing

/// Alpha sends beta a heartbeat every 100 ms. Beta has an address in each of two networks.
@Suite("Addresses that do not answer")
struct SilentAddressTests {
    private var network = SessionNetwork.pair()
    private let first = SocketAddress(ipv4: (10, 0, 0, 2), port: 7377)
    private let second = SocketAddress(ipv4: (192, 168, 7, 2), port: 7377)

    init() { network.hosts[0].sessions.setEndpoints([first, second], of: network.hosts[1].key) }

    /// Returns how many heartbeats went to each address. Beta replies from the addresses in `alive`.
    private mutating func beat(_ count: Int, alive: [SocketAddress]) -> [Int] {
        var targets: [SocketAddress] = []
        for _ in 0..<count {
            network.skip(.milliseconds(100))
            network.say("heartbeat", from: 0, to: 1)
            let sent = network.queue.map(\.to)
            targets += sent
            let arriving = network.queue.first { alive.contains($0.to) }
            network.queue = []
            guard var heartbeat = arriving else { continue }
            heartbeat.to = first
            network.hand(heartbeat)
            network.say("ack", from: 1, to: 0)
            var ack = network.queue.removeFirst()
            for source in alive {
                ack.from = source
                network.hand(ack)
            }
        }
        return [first, second].map { address in targets.count { $0 == address } }
    }

    @Test("the slower of two networks answers only with copies, and gets everything")
    mutating func copies() {
        #expect(beat(100, alive: [first, second]) == [100, 100])
    }

    @Test("a dead network gets one message a second, and everything once it answers")
    mutating func deadNetwork() {
        _ = beat(1, alive: [first, second])
        #expect(beat(21, alive: [first]) == [21, 21])
        #expect(beat(100, alive: [first]) == [100, 10])
        _ = beat(1, alive: [first, second])
        #expect(beat(10, alive: [first, second]) == [10, 10])
    }

    @Test("a peer that answers nowhere gets everything for a lease, then one message a second")
    mutating func deadHost() {
        network.hosts[0].sessions.lease = .seconds(10)
        #expect(beat(101, alive: []) == [101, 101])
        #expect(beat(100, alive: []) == [10, 10])
    }

    @Test("with a short lease, a peer that only receives still gets heartbeats in each lease")
    mutating func mute() {
        network.hosts[0].sessions.lease = .milliseconds(500)
        _ = beat(21, alive: [])
        #expect(beat(100, alive: []) == [50, 50])
    }

    @Test("a reply also goes to a silent address if the peer asks again at once")
    mutating func crossed() {
        _ = beat(1, alive: [first, second])
        _ = beat(33, alive: [first])
        network.hosts[0].sessions.lease = .seconds(2)
        #expect(beat(10, alive: [first]) == [10, 10])
    }

    @Test("if the last network fails, the very next message also tries the silent one")
    mutating func swapped() {
        _ = beat(1, alive: [first, second])
        _ = beat(33, alive: [first])
        let counts = beat(2, alive: [])
        #expect(counts == [2, 1])
    }

    @Test("a network that is dead from the start gets one message a second too")
    mutating func neverSource() {
        _ = beat(21, alive: [first])
        #expect(beat(100, alive: [first]) == [100, 10])
    }

    @Test("an urgent message also goes to silent addresses")
    mutating func urgent() {
        _ = beat(35, alive: [])
        let beta = network.hosts[1].key
        let now = network.now
        #expect(network.hosts[0].sessions.seal([1], to: beta, at: now).outgoing.isEmpty)
        let sealed = network.hosts[0].sessions.seal([1], to: beta, isUrgent: true, at: now)
        #expect(sealed.outgoing.map(\.endpoint) == [first, second])
    }

    @Test("an old message without an answer does not delay the next election")
    mutating func idle() {
        _ = beat(1, alive: [])
        network.skip(.seconds(600))
        #expect(beat(10, alive: []) == [10, 10])
    }

    @Test("a probe for one address goes there, even if it is silent")
    mutating func probe() {
        _ = beat(35, alive: [])
        let beta = network.hosts[1].key
        let sealed = network.hosts[0].sessions.seal([1], to: beta, only: second, at: network.now)
        #expect(sealed.outgoing.map(\.endpoint) == [second])
    }
}
