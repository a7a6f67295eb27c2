// SPDX-License-Identifier: Apache-2.0

import ElectTypes
@testable import Session
import Testing

// UDP may lose, repeat, delay and reorder datagrams. These tests do all of that to a handshake.

@Suite("A network that loses, repeats and reorders")
struct RepeatTests {
    @Test("message 1 is repeated after 10 ms, 20 ms and so on, up to 500 ms")
    func retries() {
        var town = SessionNetwork("alpha", "beta")
        let start = town.now
        var times: [Int64] = []
        town.isLost = { _ in true }
        town.begin(0, with: 1)
        while let due = town.hosts[0].sessions.deadline, due < start + .milliseconds(2200) {
            times.append((due - start).wholeMilliseconds)
            town.pass(due - town.now)
        }
        #expect(times == [10, 30, 70, 150, 310, 630, 1130, 1630, 2130])
        #expect(Set(town.recorded.map(\.bytes)).count == 1)
    }

    @Test("after five seconds without a reply there is a new message 1")
    func fresh() {
        var town = SessionNetwork("alpha", "beta")
        town.isLost = { _ in true }
        town.begin(0, with: 1)
        town.pass(.seconds(7))
        #expect(Set(town.recorded.map(\.bytes)).count == 2)
        town.isLost = { _ in false }
        town.pass(.seconds(1))
        #expect(town.hosts[0].hellos == ["beta: hello 1"])
        // The handshake shows that the peer was alive after the latest message 1.
        #expect(town.hosts[0].established.allSatisfy { town.now - $0.begun < .seconds(5) })
    }

    @Test("the same message 1 gets the same message 2 for five seconds, and then none")
    func sameAnswer() {
        var town = SessionNetwork("alpha", "beta")
        town.begin(0, with: 1)
        let question = town.queue.removeFirst()
        func answer() -> [UInt8] {
            town.hand(question)
            return town.queue.removeLast().bytes
        }
        let first = answer()
        town.skip(Span(nanoseconds: 4_999_999_999))
        #expect(answer() == first)
        #expect(town.hosts[1].sessions.halfOpen.count == 1)
        town.skip(Span(nanoseconds: 1))
        // The initiator has made a new one since.
        town.hand(question)
        #expect(town.queue.isEmpty)
        #expect(town.hosts[1].sessions.halfOpen.isEmpty)
        #expect(town.hosts[1].sessions.drops[.duplicate] == 1)
    }

    @Test("message 3 is rejected after five seconds")
    func lateMessage3() {
        var town = SessionNetwork("alpha", "beta")
        town.begin(0, with: 1)
        town.hand(town.queue.removeFirst())
        town.hand(town.queue.removeFirst())
        town.skip(.seconds(5))
        town.deliver()
        #expect(town.hosts[1].established.isEmpty)
        #expect(town.hosts[1].sessions.drops[.noSession] == 1)
    }

    @Test("message 3 precedes every datagram until the peer replies")
    func preface() {
        var town = SessionNetwork("alpha", "beta")
        town.begin(0, with: 1)
        town.hand(town.queue.removeFirst())
        town.hand(town.queue.removeFirst())
        town.queue.removeAll()
        town.say("one", from: 0, to: 1)
        town.say("two", from: 0, to: 1)
        #expect(town.queue.allSatisfy { $0.kind == .message3 })
        // The first datagram is lost. The second one has all that the peer needs.
        town.queue.removeFirst()
        town.deliver()
        #expect(town.hosts[1].heard == ["two"])
        #expect(town.hosts[0].hellos == ["beta: hello 1"])
        town.say("three", from: 0, to: 1)
        #expect(town.queue.map(\.kind) == [.whole])
    }

    @Test("the Hello is repeated at most every 10 ms until the peer has received it")
    func repeatHello() {
        var town = SessionNetwork("alpha", "beta")
        let alpha = town.hosts[0].endpoint
        town.begin(0, with: 1)
        town.isLost = { $0.to == alpha && $0.kind == .whole }
        town.deliver()
        town.say("one", from: 0, to: 1)
        town.deliver()
        #expect(town.hosts[1].repeats == 0)
        town.skip(.milliseconds(10))
        town.say("two", from: 0, to: 1)
        town.say("three", from: 0, to: 1)
        town.deliver()
        #expect(town.hosts[1].repeats == 1)
        #expect(town.hosts[1].heard == ["one", "two", "three"])
        #expect(town.hosts[1].established.count == 1)
        town.isLost = { _ in false }
        town.skip(.milliseconds(10))
        town.say("four", from: 0, to: 1)
        town.deliver()
        #expect(town.hosts[0].hellos == ["beta: hello 1"])
    }

    @Test("two hosts meet on one session even if its message 3 is overtaken")
    func overtakenMessage3() {
        var town = SessionNetwork("alpha", "beta")
        let alpha = town.hosts[0].endpoint
        town.begin(0, with: 1)
        town.hand(town.queue.removeFirst())
        town.hand(town.queue.removeFirst())
        let late = town.queue.removeFirst()
        town.begin(0, with: 1)
        // The Hello on the second session is lost, and then the first session looks newer to beta.
        town.isLost = { $0.to == alpha && $0.kind == .whole }
        town.deliver()
        town.isLost = { _ in false }
        town.hand(late)
        town.deliver()
        town.skip(.milliseconds(10))
        town.say("one", from: 0, to: 1)
        town.deliver()
        town.say("two", from: 0, to: 1)
        #expect(town.queue.map(\.kind) == [.whole])
    }

    @Test("repeated and reordered packets make one session and deliver each message once")
    func duplicates() {
        var town = SessionNetwork.pair()
        for word in ["one", "two", "three"] { town.say(word, from: 0, to: 1) }
        town.deliver()
        let standing = town.hosts.map(\.sessions.standing)
        let dropped = town.hosts.reduce(0) { $0 + $1.sessions.drops.total }
        let recorded = town.recorded
        for packet in recorded + recorded.reversed() { town.hand(packet) }
        #expect(town.queue.isEmpty)
        #expect(town.hosts.map(\.sessions.standing) == standing)
        #expect(town.hosts[1].heard == ["one", "two", "three"])
        #expect(town.hosts.map(\.established.count) == [1, 1])
        #expect(town.hosts.map(\.repeats) == [0, 0])
        let droppedNow = town.hosts.reduce(0) { $0 + $1.sessions.drops.total }
        #expect(droppedNow == dropped + UInt64(2 * recorded.count))
    }

    @Test("a recorded message 1 gets a reply and changes nothing, a recorded message 3 gets none")
    func recordings() {
        var town = SessionNetwork.pair()
        let message1 = town.recorded[0]
        let message3 = town.recorded[2]
        #expect(message1.kind == .message1 && message3.kind == .message3)
        town.restart(1)
        let before = town.recorded.count
        town.hand(message1)
        #expect(town.queue.map(\.kind) == [.message2])
        town.deliver()
        town.hand(message3)
        #expect(town.hosts[1].established.isEmpty)
        #expect(town.hosts[0].established.count == 1)
        #expect(town.recorded.count == before + 1)
        #expect(
            town.hosts[0].sessions.drops[.duplicate] + town.hosts[0].sessions.drops[.noHandshake]
                == 1
        )
    }

    @Test(
        "hosts that begin again and again over a bad network finally exchange messages",
        arguments: 1...30
    )
    func storm(seed: UInt64) {
        var town = SessionNetwork("alpha", "beta", "gamma", seed: seed)
        town.introduceAll()
        var chance = SeededRandom(seed: seed &* 77)
        for one in 0..<3 { for other in 0..<3 where one != other { town.begin(one, with: other) } }
        for _ in 0..<400 {
            town.skip(.milliseconds(1))
            town.wakeAll()
            guard !town.queue.isEmpty else { continue }
            let packet = town.queue.remove(at: Int(chance.next() % UInt64(town.queue.count)))
            switch chance.next() % 10 {
            case 0...2: break
            case 3: for _ in 0..<2 { town.hand(packet) }
            default: town.hand(packet)
            }
        }
        town.deliver()
        // The owners repeat messages without a reply. Until then a Hello may be missing.
        for _ in 0..<3 {
            for one in 0..<3 {
                for other in 0..<3 where one != other { town.say("ping", from: one, to: other) }
            }
            town.pass(.seconds(2))
        }
        for one in 0..<3 { town.hosts[one].heard = [] }
        for one in 0..<3 {
            for other in 0..<3 where one != other { town.say("\(one)", from: one, to: other) }
        }
        #expect(town.queue.allSatisfy { $0.kind == .whole }, "seed \(seed)")
        town.deliver()
        #expect(town.hosts[0].heard.sorted() == ["1", "2"], "seed \(seed)")
        #expect(town.hosts[1].heard.sorted() == ["0", "2"], "seed \(seed)")
        #expect(town.hosts[2].heard.sorted() == ["0", "1"], "seed \(seed)")
    }
}

// An attacker can record datagrams, and send them again at any time from any address. No message
// may be delivered a second time, and no session may begin or end because of them.

@Suite("An hour of recorded datagrams is sent again")
struct RecordingTests {
    @Test("two hosts that restart meet while old messages 1 come from each other's address")
    func beforeTheSession() {
        var town = SessionNetwork.pair(seed: 8)
        for number in 0..<20 {
            town.restart(number % 2)
            town.introduceAll()
            town.begin(number % 2, with: 1 - number % 2)
            town.pass(.seconds(1))
        }
        let recording = town.recorded.filter { $0.kind == .message1 }
        for host in 0...1 { town.restart(host) }
        town.introduceAll()
        let start = town.now
        for packet in recording { town.hand(packet) }
        town.begin(0, with: 1)
        while town.hosts[1].hellos.isEmpty, town.now < start + .seconds(20) {
            for packet in recording { town.hand(packet) }
            town.pass(.milliseconds(10))
        }
        #expect(town.now < start + .seconds(5))
    }

    /// Two members that send messages every five seconds for more than an hour. In that time the
    /// first session ends.
    private func recorded() -> SessionNetwork {
        var town = SessionNetwork.pair(seed: 8)
        for number in 0..<740 {
            town.say("\(number)", from: number % 2, to: 1 - number % 2)
            town.pass(.seconds(5))
        }
        return town
    }

    @Test("recorded datagrams change nothing, in any order and after restarts", arguments: 0..<4)
    func replayed(restarts: Int) {
        var town = recorded()
        let recording = town.recorded
        #expect(recording.count > 740)
        for host in 0...1 where restarts & (1 << host) != 0 { town.restart(host) }
        if restarts != 0 {
            town.introduceAll()
            town.begin(restarts == 2 ? 1 : 0, with: restarts == 2 ? 0 : 1)
            town.pass(.seconds(6))
        }
        let before = town.hosts.map { ($0.heard.count, $0.hellos.count, $0.established) }

        var random = SeededRandom(seed: UInt64(restarts))
        for packet in recording.shuffled(using: &random) {
            var packet = packet
            if random.next() % 2 == 0 {
                packet.from = SocketAddress(ipv4: (192, 0, 2, 66), port: 666)
            }
            town.hand(packet)
            town.queue = []
            town.skip(.milliseconds(1))
        }
        for (host, old) in zip(town.hosts, before) {
            #expect(host.heard.count == old.0)
            #expect(host.hellos.count == old.1)
            #expect(host.established == old.2)
            #expect(host.sessions.halfOpen.count <= 64)
        }
        town.say("still here", from: 0, to: 1)
        town.say("so am I", from: 1, to: 0)
        town.deliver()
        #expect(town.hosts.map(\.heard.last) == ["so am I", "still here"])
    }
}
