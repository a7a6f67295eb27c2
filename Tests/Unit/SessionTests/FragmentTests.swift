// SPDX-License-Identifier: Apache-2.0

import ElectTypes
import Paxos
@testable import Session
import LongTests
import Testing

// Messages that are longer than a datagram. Sending one again replaces its lost fragments.

@Suite("Messages of many datagrams")
struct FragmentTests {
    /// A message whose bytes depend on their position.
    static func message(_ count: Int, seed: UInt64 = 9) -> [UInt8] {
        var random = SeededRandom(seed: seed)
        return random.bytes(count)
    }

    private static let sizes = [
        1, DatagramSize.plaintextMax, DatagramSize.plaintextMax + 1, 2 * Fragment.chunkBytes,
        2 * Fragment.chunkBytes + 1, 10_000, 65_536, Sessions.messageBytesMax,
    ]

    @Test(
        "a message of any length arrives complete, in datagrams of at most 1,200 bytes",
        arguments: sizes
    )
    func lengths(count: Int) {
        var network = SessionNetwork.pair()
        network.hosts[0].events = []
        let message = Self.message(count)
        let sealed = network.hosts[1].sessions.seal(
            message,
            to: network.hosts[0].key,
            at: network.now
        )
        let isWhole = count <= DatagramSize.plaintextMax
        #expect(sealed.outgoing.count == (isWhole ? 1 : Fragment.count(messageBytes: count)))
        #expect(sealed.outgoing.allSatisfy { $0.datagram.count <= 1_200 })
        network.post(sealed, by: 1)
        network.deliver()
        #expect(messages(in: network.hosts[0]) == [message])
        #expect(network.hosts[0].sessions.peers[0].reassembly.count == 0)
    }

    @Test("the longest datagram has 1,200 bytes, message 3 included")
    func beforeAnAnswer() {
        var network = SessionNetwork("alpha", "beta")
        network.hosts[0].saysHello = false
        network.begin(0, with: 1)
        network.deliver()
        let message = Self.message(5_000)
        network.post(
            network.hosts[0].sessions.seal(message, to: network.hosts[1].key, at: network.now),
            by: 0
        )
        #expect(network.queue.allSatisfy { $0.kind == .message3 })
        #expect(network.queue.map(\.bytes.count).max() == 1_200)
        network.deliver()
        #expect(messages(in: network.hosts[1]) == [message])
    }

    @Test("the order of the fragments does not matter", .slow, arguments: 1...10)
    func anyOrder_slow(seed: UInt64) {
        var network = SessionNetwork.pair(seed: seed)
        network.hosts[1].events = []
        let message = Self.message(30_000)
        network.post(
            network.hosts[0].sessions.seal(message, to: network.hosts[1].key, at: network.now),
            by: 0
        )
        var chance = SeededRandom(seed: seed)
        network.queue.shuffle(using: &chance)
        network.deliver()
        #expect(messages(in: network.hosts[1]) == [message], "seed \(seed)")
    }

    @Test("sending a message again with its number replaces a lost fragment")
    func gap() {
        var network = SessionNetwork.pair()
        network.hosts[1].events = []
        let message = Self.message(5_000)
        func seal(_ number: UInt64?) -> Sealed {
            network.hosts[0].sessions.seal(
                message,
                number: number,
                to: network.hosts[1].key,
                at: network.now
            )
        }
        let first = seal(nil)
        network.post(first, by: 0)
        network.queue.remove(at: 2)
        network.deliver()
        #expect(messages(in: network.hosts[1]).isEmpty)
        let again = seal(first.number)
        #expect(again.number == first.number)
        // The repetition begins with the second fragment, so the missing one is the next.
        network.pass(PacedMessage.firstGap)
        #expect(messages(in: network.hosts[1]) == [message])
    }

    @Test("a later session can replace a lost fragment")
    func gapOverSessions() {
        var network = SessionNetwork.pair()
        let message = Self.message(5_000)
        let first = network.hosts[0].sessions.seal(
            message,
            to: network.hosts[1].key,
            at: network.now
        )
        network.post(first, by: 0)
        network.queue.remove(at: 4)
        network.deliver()
        network.begin(0, with: 1)
        network.deliver()
        network.hosts[1].events = []
        _ = network.hosts[0].sessions.seal(message, to: network.hosts[1].key, at: network.now)
        network.pass(PacedMessage.firstGap * 3)
        #expect(messages(in: network.hosts[1]) == [message])
    }

    @Test("a repeated message is delivered again, because its reply may have been lost")
    func again() {
        for count in [100, 5_000] {
            var network = SessionNetwork.pair()
            network.hosts[1].events = []
            let message = Self.message(count)
            var number: UInt64?
            for _ in 0..<2 {
                let sealed = network.hosts[0].sessions.seal(
                    message,
                    number: number,
                    to: network.hosts[1].key,
                    at: network.now
                )
                number = sealed.number
                network.post(sealed, by: 0)
                network.pass(.seconds(1))
            }
            #expect(messages(in: network.hosts[1]) == [message, message])
        }
    }

    @Test("new messages have different numbers")
    func numbers() {
        var network = SessionNetwork.pair()
        let alpha = network.hosts[0].key
        let beta = network.hosts[1].key
        let first = network.hosts[0].sessions.seal([1], to: beta, at: .zero).number
        #expect(network.hosts[0].sessions.seal([1], to: beta, at: .zero).number != first)
        #expect(network.hosts[1].sessions.seal([1], to: alpha, at: .zero).number != first)
    }

    private func messages(in host: SessionNetwork.Host) -> [[UInt8]] {
        host.events.compactMap { event in
            guard case .message(let bytes, _, _) = event else { return nil }
            return bytes.starts(with: "hello".utf8) ? nil : bytes
        }
    }
}

// A fragment has the length of its message. These tests use false lengths, and messages that
// never become complete.

@Suite("Invalid and endless fragments")
struct ReassemblyTests {
    private func plaintext(number: UInt64, length: Int, place: Int, chunk: Int) -> [UInt8] {
        var bytes: [UInt8] = []
        bytes.append(littleEndian: number)
        bytes.append(littleEndian: UInt32(length))
        bytes.append(littleEndian: UInt16(place))
        return bytes + [UInt8](repeating: 1, count: chunk)
    }

    private func fragment(_ number: UInt64, of length: Int = 3_000, place: Int = 0) -> Fragment? {
        let chunk = min(Fragment.chunkBytes, length - place * Fragment.chunkBytes)
        return Fragment(
            plaintext: plaintext(number: number, length: length, place: place, chunk: chunk)
        )
    }

    @Test("a fragment must have the length that its place requires")
    func places() {
        let chunk = Fragment.chunkBytes
        func isOne(length: Int, place: Int, chunk: Int) -> Bool {
            let bytes = plaintext(number: 1, length: length, place: place, chunk: chunk)
            return Fragment(plaintext: bytes) != nil
        }
        #expect(isOne(length: 2 * chunk, place: 0, chunk: chunk))
        #expect(isOne(length: 2 * chunk, place: 1, chunk: chunk))
        #expect(!isOne(length: 2 * chunk, place: 2, chunk: chunk))
        #expect(!isOne(length: 2 * chunk, place: 2, chunk: 1))
        #expect(!isOne(length: 2 * chunk, place: 65_535, chunk: chunk))
        #expect(!isOne(length: 2 * chunk, place: 1, chunk: chunk - 1))
        #expect(isOne(length: 2 * chunk - 1, place: 1, chunk: chunk - 1))
        #expect(!isOne(length: 2 * chunk - 1, place: 1, chunk: chunk))
    }

    @Test("a message in fragments is longer than a datagram and no longer than allowed")
    func lengths() {
        for length in [0, 1, DatagramSize.plaintextMax, Sessions.messageBytesMax + 1, 1 << 31] {
            let bytes = plaintext(
                number: 1,
                length: length,
                place: 0,
                chunk: min(length, Fragment.chunkBytes)
            )
            #expect(Fragment(plaintext: bytes) == nil, "length \(length)")
        }
        #expect(fragment(1, of: DatagramSize.plaintextMax + 1) != nil)
        #expect(fragment(1, of: Sessions.messageBytesMax) != nil)
    }

    @Test("a truncated fragment is rejected")
    func cuts() {
        let whole = plaintext(number: 7, length: 3_000, place: 1, chunk: Fragment.chunkBytes)
        for length in 0..<whole.count {
            #expect(Fragment(plaintext: [UInt8](whole[..<length])) == nil)
        }
    }

    @Test("all fragments with one number must agree on the length")
    func contradiction() throws {
        var reassembly = Reassembly()
        var dropped: UInt64 = 0
        _ = reassembly.add(try #require(fragment(1)), at: .zero, dropped: &dropped)
        let other = try #require(fragment(1, of: 4_000))
        #expect(reassembly.add(other, at: .zero, dropped: &dropped) == .contradiction)
        let rest = [try #require(fragment(1, place: 1)), try #require(fragment(1, place: 2))]
        #expect(reassembly.add(rest[0], at: .zero, dropped: &dropped) == .waiting)
        #expect(reassembly.add(rest[0], at: .zero, dropped: &dropped) == .waiting)
        let whole = [UInt8](repeating: 1, count: 3_000)
        #expect(reassembly.add(rest[1], at: .zero, dropped: &dropped) == .complete(whole))
        #expect(dropped == 0 && reassembly.count == 0)
    }

    @Test("a fifth message replaces the oldest")
    func oldest() throws {
        var reassembly = Reassembly()
        var dropped: UInt64 = 0
        for number: UInt64 in 1...5 {
            let first = try #require(fragment(number, of: 2_000))
            _ = reassembly.add(first, at: .zero, dropped: &dropped)
        }
        #expect(dropped == 1 && reassembly.count == 4)
        let second = try #require(fragment(2, of: 2_000, place: 1))
        let whole = [UInt8](repeating: 1, count: 2_000)
        #expect(reassembly.add(second, at: .zero, dropped: &dropped) == .complete(whole))
        let lost = try #require(fragment(1, of: 2_000, place: 1))
        #expect(reassembly.add(lost, at: .zero, dropped: &dropped) == .waiting)
    }

    @Test("there is room for two of the longest messages")
    func bytes() throws {
        var reassembly = Reassembly()
        var dropped: UInt64 = 0
        for number: UInt64 in 1...3 {
            let first = try #require(fragment(number, of: Sessions.messageBytesMax))
            _ = reassembly.add(first, at: .zero, dropped: &dropped)
            #expect(dropped == (number == 3 ? 1 : 0))
        }
        #expect(reassembly.count == 2)
    }

    @Test("an incomplete message is dropped after ten seconds")
    func patience() throws {
        var reassembly = Reassembly()
        var dropped: UInt64 = 0
        _ = reassembly.add(try #require(fragment(1)), at: .zero, dropped: &dropped)
        _ = reassembly.add(
            try #require(fragment(2)),
            at: Instant(nanoseconds: 9_999_999_999),
            dropped: &dropped
        )
        #expect(dropped == 0)
        _ = reassembly.add(
            try #require(fragment(3)),
            at: Instant(nanoseconds: 10_000_000_000),
            dropped: &dropped
        )
        #expect(dropped == 1 && reassembly.count == 2)
    }

    @Test("a peer that never completes a message cannot fill the memory")
    func hostilePeer() {
        var network = SessionNetwork.pair()
        for number in 0..<1_000 {
            let bytes = plaintext(
                number: UInt64(number),
                length: Sessions.messageBytesMax,
                place: number % 66,
                chunk: number % 3 == 0 ? 5 : Fragment.chunkBytes
            )
            let peer = network.hosts[0].sessions.peers[0]
            let session = peer.sessions.count - 1
            let datagram = network.hosts[0].sessions.peers[0].sessions[session]
                .seal(bytes, as: .fragment)
            let outgoing = OutgoingDatagram(datagram: datagram, endpoint: network.hosts[1].endpoint)
            network.post(outgoing, by: 0)
        }
        network.deliver()
        #expect(network.hosts[1].sessions.peers[0].reassembly.count == 2)
        #expect(network.hosts[1].sessions.drops[.badFragment] == 334)
        #expect(network.hosts[1].sessions.drops[.incomplete] == 664)
    }
}
