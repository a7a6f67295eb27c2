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
        var town = SessionNetwork("alpha", "beta")
        town.introduceAll()
        let both = [town.hosts[1].endpoint, second]
        town.hosts[0].sessions.setEndpoints(both, of: town.hosts[1].key)
        town.begin(0, at: [], expecting: town.hosts[1].key)
        return town
    }

    private func deliver(_ town: inout SessionNetwork) {
        while !town.queue.isEmpty {
            var packet = town.queue.removeFirst()
            if packet.to == second { packet.to = town.hosts[1].endpoint }
            town.hand(packet)
        }
    }

    @Test("message 1 and every datagram go to all addresses, and count once")
    func all() {
        var town = twoPaths()
        #expect(town.queue.map(\.to) == [town.hosts[1].endpoint, second])
        #expect(town.queue[0].bytes == town.queue[1].bytes)
        deliver(&town)
        #expect(town.hosts.map(\.established.count) == [1, 1])
        town.say("once", from: 0, to: 1)
        #expect(town.queue.count == 2 && town.queue[0].bytes == town.queue[1].bytes)
        let before = town.hosts[1].sessions.drops[.replay]
        deliver(&town)
        #expect(town.hosts[1].heard == ["once"])
        #expect(town.hosts[1].sessions.drops[.replay] == before + 1)
    }

    @Test("one open path is enough")
    func oneOpen() {
        var town = twoPaths()
        let first = town.hosts[1].endpoint
        town.isLost = { $0.to == first }
        town.queue.removeAll { $0.to == first }
        deliver(&town)
        town.say("by the side door", from: 0, to: 1)
        deliver(&town)
        #expect(town.hosts[1].heard == ["by the side door"])
    }

    @Test("a copy over another path is dropped by its counter, before it is decrypted")
    func beforeDecryption() {
        var town = SessionNetwork.pair()
        town.say("once", from: 0, to: 1)
        let packet = town.queue[0]
        town.deliver()
        var damaged = packet
        damaged.bytes[damaged.bytes.count - 1] ^= 1
        town.hand(damaged)
        #expect(town.hosts[1].sessions.drops[.replay] == 1)
        #expect(town.hosts[1].sessions.drops[.authentication] == 0)
    }

    @Test("datagrams go to a member's latest address and to those in the decree")
    func roaming() {
        var town = SessionNetwork.pair()
        let home = town.hosts[1].endpoint
        let away = SocketAddress(ipv4: (203, 0, 113, 5), port: 40_000)
        #expect(town.hosts[0].sessions.endpoints(of: town.hosts[1].key) == [home])
        town.say("one", from: 1, to: 0)
        town.say("two", from: 1, to: 0)
        let late = town.queue.removeFirst()
        var packet = town.queue.removeFirst()
        packet.from = away
        town.hand(packet)
        #expect(town.hosts[0].sessions.endpoints(of: town.hosts[1].key) == [home, away])
        // The source of an older datagram does not matter.
        packet = late
        packet.from = SocketAddress(ipv4: (203, 0, 113, 66), port: 1)
        town.hand(packet)
        #expect(town.hosts[0].heard == ["two", "one"])
        #expect(town.hosts[0].sessions.endpoints(of: town.hosts[1].key) == [home, away])
        // When the peer is back, the other address is forgotten.
        town.say("three", from: 1, to: 0)
        town.deliver()
        #expect(town.hosts[0].sessions.endpoints(of: town.hosts[1].key) == [home])
    }

    @Test("a forged datagram does not change an address")
    func forgedSource() {
        var town = SessionNetwork.pair()
        town.say("one", from: 1, to: 0)
        var packet = town.queue.removeFirst()
        packet.from = SocketAddress(ipv4: (203, 0, 113, 5), port: 1)
        packet.bytes[20] ^= 1
        town.hand(packet)
        #expect(town.hosts[0].sessions.endpoints(of: town.hosts[1].key) == [town.hosts[1].endpoint])
        #expect(town.hosts[0].sessions.drops[.authentication] == 1)
    }

    @Test("a peer outside the decree gets replies at its source address")
    func stranger() {
        var town = SessionNetwork("alpha", "beta")
        town.begin(0, with: 1)
        town.deliver()
        #expect(town.hosts[1].sessions.endpoints(of: town.hosts[0].key) == [town.hosts[0].endpoint])
        #expect(town.hosts[0].hellos == ["beta: hello 1"])
    }

    /// Alpha knows an address but not the peer. Beta replies there, moves, and sends a message from
    /// its new address.
    private func found() -> (town: SessionNetwork, home: SocketAddress) {
        var town = SessionNetwork("alpha", "beta")
        let home = town.hosts[1].endpoint
        town.begin(0, at: [home], expecting: nil)
        town.deliver()
        town.say("from elsewhere", from: 1, to: 0)
        town.queue[0].from = second
        town.deliver()
        return (town, home)
    }

    @Test("a peer that moved before it was a member is found when it returns")
    func home() {
        var (town, home) = found()
        let beta = town.hosts[1].key
        #expect(town.hosts[0].sessions.endpoints(of: beta) == [second], "the new address is used")
        town.say("nobody hears this", from: 0, to: 1)
        town.deliver()
        #expect(town.hosts[1].heard.isEmpty)
        town.pass(.seconds(1))
        #expect(town.suspect(1, by: 0).map(\.endpoint) == [second, home])
        for outgoing in town.hosts[0].sessions.outgoingHandshakes.flatMap(Sessions.message1) {
            town.post(outgoing, by: 0)
        }
        town.deliver()
        #expect(town.hosts[0].sessions.endpoints(of: beta) == [home])
        town.say("you are back", from: 0, to: 1)
        town.deliver()
        #expect(town.hosts[1].heard == ["you are back"])
    }

    @Test("a peer counts as found even if it began the handshake")
    func foundBySource() {
        var town = SessionNetwork("alpha", "beta")
        town.begin(0, at: [town.hosts[1].endpoint], expecting: nil)
        town.queue = []
        town.begin(1, at: [town.hosts[0].endpoint], expecting: nil)
        town.deliver()
        #expect(town.hosts[0].sessions.outgoingHandshakes.isEmpty)
        #expect(town.hosts[0].sessions.peers[0].discoveryAddresses == [town.hosts[1].endpoint])
        #expect(town.hosts[1].sessions.peers[0].discoveryAddresses == [town.hosts[0].endpoint])
    }

    @Test("an abandoned address is not tried again")
    func abandoned() {
        var (town, home) = found()
        town.hosts[0].sessions.abandon([second])
        #expect(
            town.hosts[0].sessions.peers[0].discoveryAddresses == [home],
            "no peer was found there"
        )
        town.hosts[0].sessions.abandon([home])
        #expect(town.suspect(1, by: 0).map(\.endpoint) == [second])
    }

    @Test("a handshake starts again at the address of a peer that was found and then forgotten")
    func forgottenAndFound() {
        var (town, home) = found()
        town.isLost = { _ in true }
        town.pass(.seconds(300))
        #expect(town.hosts[0].sessions.peers.isEmpty)
        #expect(town.hosts[0].sessions.outgoingHandshakes.map(\.endpoints) == [[home]])
        town.isLost = { _ in false }
        town.pass(.seconds(1))
        town.say("still here", from: 0, to: 1)
        town.deliver()
        #expect(town.hosts[1].heard == ["still here"])
    }

    @Test("a handshake under way follows the peer's new addresses, and ends with its membership")
    func moved() {
        var town = SessionNetwork("alpha", "beta")
        town.isLost = { _ in true }
        town.introduceAll()
        town.begin(0, with: 1)
        let beta = town.hosts[1].key
        town.hosts[0].sessions.setEndpoints([second], of: beta)
        town.pass(.milliseconds(9))
        #expect(town.recorded.map(\.to) == [town.hosts[1].endpoint, second])
        town.hosts[0].sessions.setEndpoints([], of: beta)
        town.pass(.seconds(10))
        #expect(town.recorded.count == 2)
        #expect(town.hosts[0].sessions.deadline == nil)
    }

    @Test("at a new address a handshake is tried at once, and soon again, however old it is")
    func movedLate() {
        var town = SessionNetwork("alpha", "beta")
        town.isLost = { _ in true }
        town.introduceAll()
        town.begin(0, with: 1)
        town.pass(.seconds(2))
        let beta = town.hosts[1].key
        // Beta was expected there, so the handshake is not restarted.
        town.hosts[0].sessions.setEndpoints([town.hosts[1].endpoint], of: beta)
        #expect(town.hosts[0].sessions.deadline.map { $0 > town.now } == true)
        let tries = town.recorded.count
        town.hosts[0].sessions.setEndpoints([town.hosts[1].endpoint, second], of: beta)
        town.pass(.milliseconds(40))
        #expect(town.recorded[tries...].filter { $0.to == second }.count == 3)
    }

    @Test("a second begin with the same goal starts no second handshake")
    func twice() {
        var town = SessionNetwork("alpha")
        let seeds = [
            SocketAddress(ipv4: (10, 0, 0, 8), port: 7377),
            SocketAddress(ipv4: (10, 0, 0, 9), port: 7377),
        ]
        town.begin(0, at: seeds, expecting: nil)
        town.begin(0, at: seeds, expecting: nil)
        #expect(town.recorded.map(\.to) == seeds)
        town.hosts[0].sessions.abandon(seeds)
        #expect(town.hosts[0].sessions.deadline == nil)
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
