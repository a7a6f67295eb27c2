// SPDX-License-Identifier: Apache-2.0

import ElectTypes
import Paxos
@testable import Session
import Testing

// New sessions replace old ones, which end when they are no longer used. Meanwhile no message
// may be lost.

@Suite("The life of a session")
struct LifeTests {
    /// Both hosts send message 1 before they receive one.
    private func bothBegin() -> SessionNetwork {
        var town = SessionNetwork("alpha", "beta")
        town.introduceAll()
        town.begin(0, with: 1)
        town.begin(1, with: 0)
        town.deliver()
        return town
    }

    @Test("if both hosts begin at once there are two sessions, and every message arrives")
    func crossing() {
        var town = bothBegin()
        #expect(town.hosts.map(\.established.count) == [2, 2])
        town.say("from alpha", from: 0, to: 1)
        town.say("from beta", from: 1, to: 0)
        town.deliver()
        #expect(town.hosts[0].heard == ["from beta"])
        #expect(town.hosts[1].heard == ["from alpha"])
    }

    @Test(
        "two sessions that began at once still work after half an hour of silence"
    )
    func silence() {
        var town = bothBegin()
        town.pass(.seconds(1_800))
        let before = town.recorded.count
        town.say("still there?", from: 0, to: 1)
        town.say("of course", from: 1, to: 0)
        town.deliver()
        #expect(town.hosts[1].heard == ["still there?"])
        #expect(town.hosts[0].heard == ["of course"])
        #expect(town.recorded.count == before + 2)
        #expect(town.hosts.map { $0.sessions.drops[.noSession] } == [0, 0])
    }

    @Test("a replaced session is accepted until it was silent for two seconds")
    func replaced() throws {
        var town = SessionNetwork.pair()
        town.say("on the old one", from: 1, to: 0)
        let late = town.queue.removeFirst()
        town.begin(0, with: 1)
        town.deliver()
        #expect(town.hosts[0].established.count == 2)
        town.pass(.milliseconds(1_900))
        town.hand(late)
        #expect(town.hosts[0].heard == ["on the old one"])
        town.say("on the new one", from: 1, to: 0)
        town.deliver()
        town.pass(.milliseconds(1_999))
        #expect(town.hosts[0].sessions.peers[0].sessions.count == 2)
        town.pass(.milliseconds(1))
        #expect(town.hosts[0].sessions.peers[0].sessions.map(\.description.generation) == [2])
        #expect(town.hosts[0].events.last == .ended(town.hosts[0].established[0]))
    }

    @Test("after an hour the keys change, and no message is lost")
    func rekeyByTime() {
        var town = SessionNetwork.pair()
        var said: [String] = []
        for number in 0..<4_000 {
            said.append("\(number)")
            town.say("\(number)", from: number % 2, to: 1 - number % 2)
            town.pass(.seconds(1))
        }
        #expect(town.hosts[0].heard.count + town.hosts[1].heard.count == said.count)
        #expect(town.hosts.map(\.established.count) == [2, 2])
        #expect(town.hosts.map { $0.sessions.peers[0].sessions.count } == [1, 1])
        #expect(town.hosts.map(\.sessions.drops.total) == [0, 0])
        // The initiator starts the new handshake, because the responder waits longer.
        #expect(town.hosts[0].established[1].role == .initiator)
    }

    @Test("after very many datagrams the keys change")
    func rekeyByCount() {
        var town = SessionNetwork.pair()
        town.hosts[1].sessions.limits.rekeyDatagrams = 100
        for number in 1...99 { town.say("\(number)", from: 1, to: 0) }
        town.pass(.milliseconds(10))
        #expect(town.hosts[1].established.count == 2)
        #expect(town.hosts[1].established[1].role == .initiator)
        #expect(SessionLimits().rekeyDatagrams == 4_294_967_296)
    }

    @Test("a restarted responder begins a handshake when its peer sends datagrams")
    func restart() {
        var town = SessionNetwork.pair()
        town.restart(1)
        town.hosts[1].sessions.setEndpoints([town.hosts[0].endpoint], of: town.hosts[0].key)
        town.say("lost", from: 0, to: 1)
        town.say("lost as well", from: 0, to: 1)
        town.deliver()
        #expect(town.hosts[1].heard.isEmpty)
        #expect(
            town.hosts[1].events.first
                == .undecryptable(from: town.hosts[0].endpoint, peer: town.hosts[0].key)
        )
        #expect(town.hosts[1].established.count == 1)
        #expect(town.hosts[1].sessions.drops[.noSession] == 2)
        town.say("sent again", from: 0, to: 1)
        town.deliver()
        #expect(town.hosts[1].heard == ["sent again"])
        // Alpha's old session is replaced, and ends.
        town.pass(.seconds(2))
        #expect(town.hosts[0].sessions.peers[0].sessions.count == 1)
    }

    @Test(
        "forged datagrams start at most one handshake a second, and only from a member's address"
    )
    func forged() {
        var town = SessionNetwork.pair()
        town.isLost = { $0.kind == .message1 }
        let stranger = SocketAddress(ipv4: (192, 0, 2, 9), port: 9)
        func forge(from source: SocketAddress) {
            var bytes = town.recorded[2].bytes.suffix(60)
            bytes[bytes.startIndex] = datagramVersion
            bytes[bytes.startIndex + 1] = DatagramKind.whole.rawValue
            let packet = SessionNetwork.Packet(
                from: source,
                to: town.hosts[1].endpoint,
                bytes: Array(bytes)
            )
            town.hand(packet)
        }
        func begun() -> Int {
            town.recorded.count { $0.from == town.hosts[1].endpoint && $0.kind == .message1 }
        }
        for _ in 0..<100 { forge(from: stranger) }
        #expect(begun() == 0)
        for _ in 0..<100 { forge(from: town.hosts[0].endpoint) }
        #expect(begun() == 1)
        #expect(town.hosts[1].sessions.drops.total == 200)
        // Complete the handshake, so that only the time limit prevents the next one.
        town.hosts[1].sessions.outgoingHandshakes = []
        town.skip(Span(nanoseconds: 999_999_999))
        forge(from: town.hosts[0].endpoint)
        #expect(begun() == 1)
        town.skip(Span(nanoseconds: 1))
        forge(from: town.hosts[0].endpoint)
        #expect(begun() == 2)
    }

    @Test("a suspicion starts at most one handshake a second, and the old session continues")
    func suspicion() {
        var town = SessionNetwork.pair()
        #expect(town.suspect(1, by: 0).count == 1)
        #expect(town.suspect(1, by: 0).isEmpty)
        // Complete the handshake, so that only the time limit prevents the next one.
        town.hosts[0].sessions.outgoingHandshakes = []
        town.skip(Span(nanoseconds: 999_999_999))
        #expect(town.suspect(1, by: 0).isEmpty)
        town.skip(Span(nanoseconds: 1))
        #expect(town.suspect(1, by: 0).count == 1)
        town.say("unharmed", from: 0, to: 1)
        town.deliver()
        #expect(town.hosts[1].heard == ["unharmed"])
    }

    @Test("a peer has at most four sessions, and keeps the one that it uses")
    func fiveSessions() {
        var town = SessionNetwork.pair()
        let beta = town.hosts[1].endpoint
        // Message 3 of alpha is lost each time, so beta still sends on the first session.
        town.isLost = { $0.to == beta && $0.kind == .message3 }
        for number in 1...6 {
            // Beta keeps four such half-open handshakes, for five seconds.
            town.skip(.seconds(5))
            town.begin(0, with: 1)
            town.deliver()
            town.say("\(number)", from: 1, to: 0)
            town.deliver()
        }
        #expect(town.hosts[0].heard == ["1", "2", "3", "4", "5", "6"])
        let generations = town.hosts[0].sessions.peers[0].sessions.map(\.description.generation)
        #expect(generations == [1, 5, 6, 7])
    }

    @Test("a peer that is not a member is forgotten after five silent minutes")
    func departure() {
        var town = SessionNetwork("alpha", "beta")
        town.hosts[0].sessions.setEndpoints([town.hosts[1].endpoint], of: town.hosts[1].key)
        town.begin(0, with: 1)
        town.deliver()
        town.pass(.seconds(299))
        #expect(town.hosts[1].sessions.peers.count == 1)
        town.pass(.seconds(1))
        #expect(town.hosts[1].sessions.peers.isEmpty)
        #expect(town.hosts[1].events.last == .ended(town.hosts[1].established[0]))
        #expect(town.hosts[0].sessions.peers.count == 1)
        #expect(town.hosts[1].sessions.deadline == nil)
    }
}

// Each counter is accepted once. These tests check the edges of the window, and compare it with a
// list of all counters.

@Suite("The replay window")
struct ReplayWindowTests {
    @Test("a counter is admitted once")
    func once() {
        var window = ReplayWindow()
        for counter: UInt64 in 0..<3_000 {
            #expect(window.admits(counter))
            window.commit(counter)
            #expect(!window.admits(counter))
        }
    }

    @Test(
        "the window reaches back 1,024 counters and not one more",
        arguments: [1_024, 5_000, 1 << 40]
    )
    func edges(newest: UInt64) {
        var window = ReplayWindow()
        window.commit(newest)
        #expect(window.admits(newest - 1_023))
        #expect(!window.admits(newest - 1_024))
        #expect(window.admits(newest + 1))
        window.commit(newest - 1_023)
        #expect(!window.admits(newest - 1_023))
        window.commit(newest + 1)
        #expect(!window.admits(newest - 1_023))
        #expect(window.admits(newest - 1_022))
    }

    @Test("checking a counter does not move the window")
    func looking() {
        var window = ReplayWindow()
        window.commit(7)
        let before = window
        _ = window.admits(1 << 50)
        #expect(window == before)
        #expect(window.admits(6))
    }

    @Test("the largest counter is never admitted")
    func last() {
        var window = ReplayWindow()
        #expect(!window.admits(.max))
        window.commit(.max - 1)
        #expect(!window.admits(.max))
        #expect(window.admits(.max - 2))
    }

    @Test("the window agrees with a full list of counters", arguments: 1...20)
    func model(seed: UInt64) {
        var random = SeededRandom(seed: seed)
        var window = ReplayWindow()
        var seen: Set<UInt64> = []
        var newest: UInt64?
        var counter: UInt64 = 0
        for _ in 0..<4_000 {
            // Most steps are short, and some jump by up to three windows.
            let leap = UInt64.random(in: 0..<(random.next() % 50 == 0 ? 3_000 : 40), using: &random)
            let back = UInt64.random(in: 0..<1_200, using: &random)
            counter = Bool.random(using: &random) ? counter + leap : counter - min(counter, back)
            let isTooOld = newest.map { counter + 1_024 <= $0 } ?? false
            let expected = !seen.contains(counter) && !isTooOld
            #expect(window.admits(counter) == expected, "seed \(seed), counter \(counter)")
            guard expected else { continue }
            window.commit(counter)
            seen.insert(counter)
            newest = max(newest ?? 0, counter)
            counter = newest ?? 0
        }
    }
}
