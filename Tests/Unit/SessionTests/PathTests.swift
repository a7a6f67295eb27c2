// SPDX-License-Identifier: Apache-2.0

import ElectTypes
import Paxos
@testable import Session
import Testing

// A peer has several addresses, and sometimes none of them works. Datagrams are sent to all of
// them, and the first copy counts.

@Suite("Several paths to a peer")
struct PathTests {
    private let second = SocketAddress(ipv4: (192, 168, 7, 2), port: 7377)

    /// Beta has two addresses; a packet to either of them reaches it.
    private func twoPaths() -> SessionNetwork {
        var network = SessionNetwork("alpha", "beta")
        network.introduceAll()
        let both = [network.hosts[1].endpoint, second]
        network.hosts[0].sessions.setEndpoints(both, of: network.hosts[1].key)
        network.begin(0, at: [], expecting: network.hosts[1].key)
        return network
    }

    private func deliver(_ network: inout SessionNetwork) {
        while !network.queue.isEmpty {
            var packet = network.queue.removeFirst()
            if packet.to == second { packet.to = network.hosts[1].endpoint }
            network.hand(packet)
        }
    }

    @Test("message 1 and every datagram go to all addresses, and count once")
    func all() {
        var network = twoPaths()
        #expect(network.queue.map(\.to) == [network.hosts[1].endpoint, second])
        #expect(network.queue[0].bytes == network.queue[1].bytes)
        deliver(&network)
        #expect(network.hosts.map(\.established.count) == [1, 1])
        network.say("once", from: 0, to: 1)
        #expect(network.queue.count == 2 && network.queue[0].bytes == network.queue[1].bytes)
        let before = network.hosts[1].sessions.drops[.replay]
        deliver(&network)
        #expect(network.hosts[1].heard == ["once"])
        #expect(network.hosts[1].sessions.drops[.replay] == before + 1)
    }

    @Test("one open path is enough")
    func oneOpen() {
        var network = twoPaths()
        let first = network.hosts[1].endpoint
        network.isLost = { $0.to == first }
        network.queue.removeAll { $0.to == first }
        deliver(&network)
        network.say("by the side door", from: 0, to: 1)
        deliver(&network)
        #expect(network.hosts[1].heard == ["by the side door"])
    }

    @Test("a copy over another path is dropped by its counter, before it is decrypted")
    func beforeDecryption() {
        var network = SessionNetwork.pair()
        network.say("once", from: 0, to: 1)
        let packet = network.queue[0]
        network.deliver()
        var damaged = packet
        damaged.bytes[damaged.bytes.count - 1] ^= 1
        network.hand(damaged)
        #expect(network.hosts[1].sessions.drops[.replay] == 1)
        #expect(network.hosts[1].sessions.drops[.authentication] == 0)
    }

    @Test("datagrams go to a member's latest address and to those in the decree")
    func roaming() {
        var network = SessionNetwork.pair()
        let home = network.hosts[1].endpoint
        let away = SocketAddress(ipv4: (203, 0, 113, 5), port: 40_000)
        #expect(network.hosts[0].sessions.endpoints(of: network.hosts[1].key) == [home])
        network.say("one", from: 1, to: 0)
        network.say("two", from: 1, to: 0)
        let late = network.queue.removeFirst()
        var packet = network.queue.removeFirst()
        packet.from = away
        network.hand(packet)
        #expect(network.hosts[0].sessions.endpoints(of: network.hosts[1].key) == [home, away])
        // The source of an older datagram does not matter.
        packet = late
        packet.from = SocketAddress(ipv4: (203, 0, 113, 66), port: 1)
        network.hand(packet)
        #expect(network.hosts[0].heard == ["two", "one"])
        #expect(network.hosts[0].sessions.endpoints(of: network.hosts[1].key) == [home, away])
        // When the peer is back, the other address is forgotten.
        network.say("three", from: 1, to: 0)
        network.deliver()
        #expect(network.hosts[0].sessions.endpoints(of: network.hosts[1].key) == [home])
    }

    @Test("a forged datagram does not change an address")
    func forgedSource() {
        var network = SessionNetwork.pair()
        network.say("one", from: 1, to: 0)
        var packet = network.queue.removeFirst()
        packet.from = SocketAddress(ipv4: (203, 0, 113, 5), port: 1)
        packet.bytes[20] ^= 1
        network.hand(packet)
        #expect(
            network.hosts[0].sessions.endpoints(of: network.hosts[1].key) == [
                network.hosts[1].endpoint
            ]
        )
        #expect(network.hosts[0].sessions.drops[.authentication] == 1)
    }

    @Test("a peer outside the decree gets replies at its source address")
    func stranger() {
        var network = SessionNetwork("alpha", "beta")
        network.begin(0, with: 1)
        network.deliver()
        #expect(
            network.hosts[1].sessions.endpoints(of: network.hosts[0].key) == [
                network.hosts[0].endpoint
            ]
        )
        #expect(network.hosts[0].hellos == ["beta: hello 1"])
    }

    /// Alpha knows an address but not the peer. Beta replies there, moves, and sends a message from
    /// its new address.
    private func found() -> (network: SessionNetwork, home: SocketAddress) {
        var network = SessionNetwork("alpha", "beta")
        let home = network.hosts[1].endpoint
        network.begin(0, at: [home], expecting: nil)
        network.deliver()
        network.say("from elsewhere", from: 1, to: 0)
        network.queue[0].from = second
        network.deliver()
        return (network, home)
    }

    @Test("a peer that moved before it was a member is found when it returns")
    func home() {
        var (network, home) = found()
        let beta = network.hosts[1].key
        #expect(
            network.hosts[0].sessions.endpoints(of: beta) == [second],
            "the new address is used"
        )
        network.say("nobody hears this", from: 0, to: 1)
        network.deliver()
        #expect(network.hosts[1].heard.isEmpty)
        network.pass(.seconds(1))
        #expect(network.suspect(1, by: 0).map(\.endpoint) == [second, home])
        for outgoing in network.hosts[0].sessions.outgoingHandshakes.flatMap(Sessions.message1) {
            network.post(outgoing, by: 0)
        }
        network.deliver()
        #expect(network.hosts[0].sessions.endpoints(of: beta) == [home])
        network.say("you are back", from: 0, to: 1)
        network.deliver()
        #expect(network.hosts[1].heard == ["you are back"])
    }

    @Test("a peer counts as found even if it began the handshake")
    func foundBySource() {
        var network = SessionNetwork("alpha", "beta")
        network.begin(0, at: [network.hosts[1].endpoint], expecting: nil)
        network.queue = []
        network.begin(1, at: [network.hosts[0].endpoint], expecting: nil)
        network.deliver()
        #expect(network.hosts[0].sessions.outgoingHandshakes.isEmpty)
        #expect(
            network.hosts[0].sessions.peers[0].discoveryAddresses == [network.hosts[1].endpoint]
        )
        #expect(
            network.hosts[1].sessions.peers[0].discoveryAddresses == [network.hosts[0].endpoint]
        )
    }

    @Test("an abandoned address is not tried again")
    func abandoned() {
        var (network, home) = found()
        network.hosts[0].sessions.abandon([second])
        #expect(
            network.hosts[0].sessions.peers[0].discoveryAddresses == [home],
            "no peer was found there"
        )
        network.hosts[0].sessions.abandon([home])
        #expect(network.suspect(1, by: 0).map(\.endpoint) == [second])
    }

    @Test("a handshake starts again at the address of a peer that was found and then forgotten")
    func forgottenAndFound() {
        var (network, home) = found()
        network.isLost = { _ in true }
        network.pass(.seconds(300))
        #expect(network.hosts[0].sessions.peers.isEmpty)
        #expect(network.hosts[0].sessions.outgoingHandshakes.map(\.endpoints) == [[home]])
        network.isLost = { _ in false }
        network.pass(.seconds(1))
        network.say("still here", from: 0, to: 1)
        network.deliver()
        #expect(network.hosts[1].heard == ["still here"])
    }

    @Test("a handshake under way follows the peer's new addresses, and ends with its membership")
    func moved() {
        var network = SessionNetwork("alpha", "beta")
        network.isLost = { _ in true }
        network.introduceAll()
        network.begin(0, with: 1)
        let beta = network.hosts[1].key
        network.hosts[0].sessions.setEndpoints([second], of: beta)
        network.pass(.milliseconds(9))
        #expect(network.recorded.map(\.to) == [network.hosts[1].endpoint, second])
        network.hosts[0].sessions.setEndpoints([], of: beta)
        network.pass(.seconds(10))
        #expect(network.recorded.count == 2)
        #expect(network.hosts[0].sessions.deadline == nil)
    }

    @Test("at a new address a handshake is tried at once, and soon again, however old it is")
    func movedLate() {
        var network = SessionNetwork("alpha", "beta")
        network.isLost = { _ in true }
        network.introduceAll()
        network.begin(0, with: 1)
        network.pass(.seconds(2))
        let beta = network.hosts[1].key
        // Beta was expected there, so the handshake is not restarted.
        network.hosts[0].sessions.setEndpoints([network.hosts[1].endpoint], of: beta)
        #expect(network.hosts[0].sessions.deadline.map { $0 > network.now } == true)
        let tries = network.recorded.count
        network.hosts[0].sessions.setEndpoints([network.hosts[1].endpoint, second], of: beta)
        network.pass(.milliseconds(40))
        #expect(network.recorded[tries...].filter { $0.to == second }.count == 3)
    }

    @Test("a second begin with the same goal starts no second handshake")
    func twice() {
        var network = SessionNetwork("alpha")
        let seeds = [
            SocketAddress(ipv4: (10, 0, 0, 8), port: 7377),
            SocketAddress(ipv4: (10, 0, 0, 9), port: 7377),
        ]
        network.begin(0, at: seeds, expecting: nil)
        network.begin(0, at: seeds, expecting: nil)
        #expect(network.recorded.map(\.to) == seeds)
        network.hosts[0].sessions.abandon(seeds)
        #expect(network.hosts[0].sessions.deadline == nil)
    }
}

@Suite("Observed addresses")
struct WhereaboutsTests {
    private var seen = ObservedAddresses<String, Int>()

    private typealias Change = ObservedAddresses<String, Int>.Change

    @Test("an unknown address of a member is reported once, and so is its return")
    mutating func moved() {
        let known = [[2], [3, 4]]
        func news(_ place: Int, _ seen: inout ObservedAddresses<String, Int>) -> Change? {
            seen.observe(place, of: "db2", known: { known })
        }
        #expect(news(2, &seen) == .found && news(4, &seen) == nil)
        #expect(news(9, &seen) == .elsewhere)
        #expect(news(9, &seen) == nil, "it was said")
        #expect(news(8, &seen) == .elsewhere, "it has moved again")
        #expect(news(2, &seen) == .found)
        #expect(news(3, &seen) == nil, "it was said")
        #expect(news(9, &seen) == .elsewhere)
        seen.reset()
        #expect(news(9, &seen) == .elsewhere, "the member has none of its new addresses yet")
    }

    @Test(
        "nothing is reported while an address is not resolved, or for a peer that is not a member"
    )
    mutating func unknown() {
        let stranger = seen.observe(9, of: "db2", known: { nil })
        let unresolved = seen.observe(9, of: "db3", known: { [[2], []] })
        let placeless = seen.observe(9, of: "db1", known: { [] })
        let lookedUp = seen.observe(8, of: "db1", known: { [[]] })
        #expect(stranger == nil && unresolved == nil)
        #expect(placeless == .elsewhere, "a member without an address has one now")
        #expect(lookedUp == nil, "whether 8 is elsewhere is unknown")
    }

    @Test("peers that are not members are removed")
    mutating func stranger() {
        _ = seen.observe(9, of: "db2", known: { nil })
        let asMember = seen.observe(9, of: "db2", known: { [[2]] })
        #expect(asMember == .elsewhere)
    }
}
