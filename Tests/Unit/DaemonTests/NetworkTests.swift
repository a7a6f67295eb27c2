// SPDX-License-Identifier: Apache-2.0

@testable import Daemon
@testable import Election
import ForkIsolation
import Linux
import Paxos
import Session
import Synchronization
import SystemPackage
import Testing

/// A resolver that hangs until the test releases it.
final class HangingResolver: Sendable {
    private let gate = Mutex(())
    let asked = Mutex<[String]>([])

    func lookUp(_ host: String) throws(ResolverError) -> [SocketAddress] {
        asked.withLock { $0.append(host) }
        gate.withLock { _ in }
        return [SocketAddress(ipv4: (127, 0, 0, 1), port: 0)]
    }

    func whileHanging<Result>(_ body: () throws -> Result) rethrows -> Result {
        try gate.withLock { _ in try body() }
    }
}

@Suite("sending and receiving", .closesDescriptors)
struct NetworkTests {
    private let loopback = SocketAddress(ipv4: (127, 0, 0, 1), port: 0)

    private func network(
        _ lookUp: @escaping Resolver.LookUp = { host throws(ResolverError) in
            throw .noAddress(host: host)
        }
    ) throws -> Network {
        var random = SplitMix64.unseeded()
        let sessions = Sessions(
            identity: StaticKey(using: &random),
            name: "db1",
            versions: 1...1,
            ring: KeyRing(ClusterKey(using: &random)),
            using: &random
        )
        return try Network(listen: [loopback], sessions: sessions, lookUp: lookUp)
    }

    /// Waits for a datagram.
    private func hears(_ socket: inout UDPSocket) throws -> Bool {
        let poller = try Poller()
        try poller.add(socket.descriptor, .readable, token: 1)
        guard try !poller.wait(timeout: .seconds(20)).isEmpty else { return false }
        var buffer = [UInt8](repeating: 0, count: 2048)
        return try socket.receive(into: &buffer) != nil
    }

    @Test("a new address of a member is reported, but not one with an interface index")
    func scoped() throws {
        var network = try network()
        let addresses = ["127.0.0.1:9"]
        _ = network.connect(to: [Contact(node: Samples.db2, addresses: addresses)], at: .now())
        let local = SocketAddress(high: 0xfe80 << 48, low: 1, port: 7377, scope: 2)
        #expect(network.observe(local, of: Samples.db2) == nil)
        let global = SocketAddress(high: 0xfd00 << 48, low: 1, port: 7377)
        #expect(network.observe(global, of: Samples.db2) == .elsewhere)
    }

    @Test("a host at a dead member's address does not blame that member for its own old key")
    func ownGreeting() throws {
        var network = try network()
        let poller = try Poller()
        try network.start(poller)
        let old = try #require(ClusterKey(bytes: [UInt8](repeating: 6, count: 32)))
        let new = try #require(ClusterKey(bytes: [UInt8](repeating: 7, count: 32)))
        network.use(StoredKeys(file: [new, old], stored: []), at: .now())
        _ = network.connect(
            to: [Contact(node: Samples.db2, addresses: network.listening)],
            at: .now()
        )
        // The host has greeted itself under both keys, and retires the old one before it reads them.
        network.use(StoredKeys(KeyRing(new)), at: .now())
        while network.sessions.drops[.ourselves] == 0 {
            let ready = try poller.wait(timeout: .seconds(20)).map(\.token)
            try #require(!ready.isEmpty)
            for port in 0..<2 where ready.contains(PollToken.socket(port)) {
                _ = try network.receive(from: port)
            }
        }
        #expect(network.sessions.drops[.badProof] > 0)
        #expect(network.membersWithOtherKey(at: .now()).isEmpty)
    }

    @Test("a resolver that hangs does not delay numeric addresses")
    func hangingResolver() throws {
        let resolver = HangingResolver()
        var network = try network { host throws(ResolverError) in try resolver.lookUp(host) }
        var numeric = try UDPSocket(bind: loopback)
        var named = try UDPSocket(bind: loopback)
        let poller = try Poller()
        try network.start(poller)
        let reached = try resolver.whileHanging {
            let objections = network.connect(
                to: [
                    Contact(node: nil, addresses: ["db2.example:\(named.local.port)"]),
                    Contact(node: nil, addresses: ["127.0.0.1:\(numeric.local.port)"]),
                ],
                at: .now()
            )
            #expect(objections.isEmpty)
            return try hears(&numeric)
        }
        #expect(reached)
        // When the lookup ends, datagrams go to the named host too.
        let ready = try poller.wait(timeout: .seconds(20))
        #expect(ready.map(\.token) == [PollToken.resolver])
        let failures = network.applyResolverResults(at: .now())
        #expect(failures.isEmpty)
        #expect(try hears(&named))
        #expect(resolver.asked.withLock { $0 } == ["db2.example"])
    }

    @Test("an unknown name is reported once and looked up again")
    func unknownName() throws {
        var network = try network()
        let poller = try Poller()
        try network.start(poller)
        _ = network.connect(to: [Contact(node: nil, addresses: ["db2:7377"])], at: .now())
        _ = try poller.wait(timeout: .seconds(20))
        let first = network.applyResolverResults(at: .now())
        #expect(
            first == ["look up db2: it has neither an IPv4 nor an IPv6 address; trying again"]
        )
        network.wake(at: .now() + .milliseconds(61_000))
        _ = try poller.wait(timeout: .seconds(20))
        let second = network.applyResolverResults(at: .now())
        #expect(second.isEmpty)
    }

    @Test("an invalid address is reported with a valid example")
    func noAddress() throws {
        var network = try network()
        let said = network.connect(
            to: [Contact(node: nil, addresses: ["fd00::1:7377"])],
            at: .now()
        )
        #expect(said.count == 1)
        #expect(said.first?.contains("is an IPv6 address and needs brackets") == true)
    }
}

@Suite("the address book")
struct AddressBookTests {
    private let now = Samples.at(0)

    private func address(_ last: UInt8) -> SocketAddress {
        SocketAddress(ipv4: (10, 0, 0, last), port: 7377)
    }

    private func failure() -> ResolverError { .failed(host: "db1", reason: "no answer") }

    @Test("a numeric address needs no lookup")
    func numeric() {
        var book = AddressBook()
        let objections = book.setEndpoints(["10.0.0.1:7377", "[fd00::1]:7377"], at: now)
        #expect(objections.isEmpty)
        #expect(book.addresses(of: "10.0.0.1:7377") == [address(1)])
        #expect(book.addresses(of: "[fd00::1]:7377").count == 1)
        #expect(book.deadline == nil)
    }

    @Test(
        "an address with a zone is looked up again, because its interface index may change"
    )
    func zone() throws {
        var book = AddressBook()
        let text = "[fe80::1%lo]:7377"
        _ = book.setEndpoints([text], at: now)
        let found = book.addresses(of: text)
        #expect(found.count == 1)
        #expect(book.queries(at: now).isEmpty)
        let question = try #require(book.queries(at: Samples.at(60_000)).first)
        #expect(question.host == "fe80::1%lo")
        let other = SocketAddress(high: 0xfe80 << 48, low: 1, port: 7377, scope: 9)
        let moved = book.answer(question.id, .success([other]), at: Samples.at(60_000))
        #expect(moved)
        #expect(book.addresses(of: text) == [other])
    }

    @Test("a name is looked up once until the result arrives, then every minute")
    func name() throws {
        var book = AddressBook()
        _ = book.setEndpoints(["db1:7377"], at: now)
        let queries = book.queries(at: now)
        let question = try #require(queries.first)
        #expect(question.host == "db1")
        #expect(question.port == 7377)
        #expect(book.queries(at: Samples.at(1_000_000)).isEmpty)
        let moved = book.answer(question.id, .success([address(1)]), at: now)
        #expect(moved)
        #expect(book.addresses(of: "db1:7377") == [address(1)])
        #expect(book.deadline == Samples.at(60_000))
        #expect(book.queries(at: Samples.at(60_000)).map(\.id) == [question.id])
        let same = book.answer(question.id, .success([address(1)]), at: now)
        #expect(!same)
        let other = book.answer(question.id, .success([address(2)]), at: now)
        #expect(other)
    }

    @Test("after failures a name is looked up less and less often, and keeps its last addresses")
    func failing() throws {
        var book = AddressBook()
        _ = book.setEndpoints(["db1:7377"], at: now)
        let id = try #require(book.queries(at: now).first).id
        _ = book.answer(id, .success([address(1)]), at: now)
        var waits: [Int64] = []
        for _ in 0..<8 {
            let moved = book.answer(id, .failure(failure()), at: now)
            #expect(!moved)
            waits.append(try #require(book.deadline).nanoseconds / 1_000_000_000)
        }
        #expect(waits == [1, 2, 4, 8, 16, 32, 60, 60])
        #expect(book.addresses(of: "db1:7377") == [address(1)])
    }

    @Test("a search looks up the names of silent hosts only, and none whose lookup still runs")
    func search() {
        var book = AddressBook()
        _ = book.setEndpoints(["db1:7377", "db2:7377", "db3:7377", "10.0.0.4:7377"], at: now)
        for question in book.queries(at: now).prefix(2) {
            _ = book.answer(question.id, .success([address(1)]), at: now)
        }
        #expect(book.refreshAt == Samples.at(1000))
        book.refreshUnreachable(
            for: ["db2:7377", "db3:7377", "10.0.0.4:7377"],
            at: Samples.at(1000)
        )
        #expect(book.queries(at: Samples.at(1000)).map(\.host) == ["db2"])
        #expect(book.refreshAt == Samples.at(2000))
    }

    @Test("the next run uses the last answers until a lookup succeeds")
    func stored() throws {
        var book = AddressBook()
        let texts = ["db1:7377", "10.0.0.9:7377"]
        _ = book.setEndpoints(texts, at: now)
        #expect(book.takeChangedContents() == nil)
        let id = try #require(book.queries(at: now).first).id
        _ = book.answer(id, .success([address(1), address(2)]), at: now)
        let file = book.takeChangedContents() ?? []
        #expect(String(decoding: file, as: UTF8.self) == "db1:7377 10.0.0.1 10.0.0.2\n")
        _ = book.answer(id, .success([address(2), address(1)]), at: now)
        #expect(book.takeChangedContents() == nil, "another order is not written")

        var next = AddressBook(file: file)
        _ = next.setEndpoints(texts, at: now)
        let question = try #require(next.queries(at: now).first)
        _ = next.answer(question.id, .failure(failure()), at: now)
        #expect(next.addresses(of: "db1:7377") == [address(1), address(2)])
        #expect(next.takeChangedContents() == nil)
        _ = next.answer(question.id, .success([address(3)]), at: now)
        #expect(next.addresses(of: "db1:7377") == [address(3)])
        #expect(next.takeChangedContents() == Array("db1:7377 10.0.0.3\n".utf8))
        let warnings = [next.recordWriteFailure(at: now), next.recordWriteFailure(at: now)]
        #expect(warnings == [true, false])
        #expect(next.takeChangedContents() != nil, "a failed write is repeated")
    }

    @Test("damaged lines of the stored answers are ignored, and so is a line that was cut short")
    func damaged() {
        let lines = "\n\0\0\ndb1:7377 what 10.0.0.1\n10.0.0.9:7377 10.0.0.2\ndb2:7377 10.0.0.2"
        var book = AddressBook(file: [0xFF] + lines.utf8)
        let texts = ["db1:7377", "db2:7377", "10.0.0.9:7377"]
        _ = book.setEndpoints(texts, at: now)
        #expect(texts.map(book.addresses) == [[address(1)], [], [address(9)]])
    }

    @Test("only the first of several failures is logged")
    func firstFailure() throws {
        var book = AddressBook()
        _ = book.setEndpoints(["db1:7377"], at: now)
        let id = try #require(book.queries(at: now).first).id
        _ = book.answer(id, .failure(failure()), at: now)
        #expect(book.hasJustFailed(id))
        _ = book.answer(id, .failure(failure()), at: now)
        #expect(!book.hasJustFailed(id))
    }

    @Test("an address that is no longer wanted is dropped, and so is its pending result")
    func forgotten() throws {
        var book = AddressBook()
        _ = book.setEndpoints(["db1:7377"], at: now)
        let id = try #require(book.queries(at: now).first).id
        _ = book.setEndpoints(["10.0.0.2:7377"], at: now)
        let moved = book.answer(id, .success([address(1)]), at: now)
        #expect(!moved)
        #expect(book.addresses(of: "db1:7377").isEmpty)
    }

    @Test("an invalid address gives a message, and the others are kept")
    func objection() {
        var book = AddressBook()
        let objections = book.setEndpoints(["db1:0", "10.0.0.1:7377"], at: now)
        #expect(objections.count == 1)
        #expect(objections[0].contains("has no valid port"))
        #expect(book.addresses(of: "10.0.0.1:7377") == [address(1)])
    }
}

/// Warnings about datagrams of a host with another cluster key.
@Suite("warnings about dropped datagrams")
struct DropNoticesTests {
    private let source = SocketAddress(ipv4: (10, 0, 0, 7), port: 7377)

    /// The counts before the first datagram of a host with another key, and after each.
    private func counts(afterStrangers count: Int) throws -> [DropCounts] {
        var random = SplitMix64(seed: 1)
        let versions: ClosedRange<UInt8> = 1...1
        func sessions() -> Sessions {
            Sessions(
                identity: StaticKey(using: &random),
                name: "db1",
                versions: versions,
                ring: KeyRing(ClusterKey(using: &random)),
                using: &random
            )
        }
        var here = sessions()
        var there = sessions()
        var counts = [here.drops]
        for number in 0..<count {
            let begun = there.begin(
                at: [SocketAddress(ipv4: (10, 0, 0, 1), port: UInt16(number + 1))],
                expecting: nil,
                at: .zero,
                using: &random
            )
            let datagram = try #require(begun.outgoing.first).datagram
            let effects = here.receive(datagram, from: source, at: .zero, using: &random)
            #expect(effects.outgoing.isEmpty, "a host without the cluster key gets no reply")
            counts.append(here.drops)
        }
        return counts
    }

    @Test("a different cluster key is reported, with the sender and what to do")
    func wrongKey() throws {
        var notices = DropNotices()
        let counts = try counts(afterStrangers: 2)
        notices.record(counts[0], counts[1], from: source)
        #expect(notices.deadline == Instant.zero + DropNotices.keyDelay)
        let said = notices.due(at: Samples.at(2000))
        #expect(said.count == 1)
        #expect(said[0].hasPrefix("a datagram was dropped, the last from 10.0.0.7:7377: "))
        #expect(said[0].contains("give all hosts of the cluster the same key file"))
    }

    @Test("an unknown key is not reported around a handshake that succeeds with another key")
    func rotation() throws {
        var notices = DropNotices()
        let counts = try counts(afterStrangers: 3)
        notices.record(counts[0], counts[1], from: source, at: Samples.at(0))
        notices.recordHandshake(with: source, at: Samples.at(1))
        notices.record(counts[1], counts[2], from: source, at: Samples.at(5000))
        #expect(notices.deadline == nil && notices.otherKeySenders.isEmpty)
        notices.record(counts[2], counts[3], from: source, at: Samples.at(7000))
        #expect(notices.due(at: Samples.at(9000)).count == 1)
    }

    @Test("later warnings come at most once a minute, with the number of datagrams")
    func rarely() throws {
        var notices = DropNotices()
        let counts = try counts(afterStrangers: 4)
        notices.record(counts[0], counts[1], from: source)
        _ = notices.due(at: Samples.at(2005))
        #expect(notices.deadline == nil)
        notices.record(counts[1], counts[2], from: source)
        notices.record(counts[2], counts[4], from: source)
        #expect(notices.due(at: Samples.at(62_004)).isEmpty)
        let said = notices.due(at: Samples.at(62_005))
        #expect(said.first?.hasPrefix("3 datagrams were dropped") == true)
    }
}

@Suite("failed sends")
struct FailedSendsTests {
    private func address(_ last: UInt8) -> SocketAddress {
        SocketAddress(ipv4: (10, 0, 0, last), port: 7377)
    }

    @Test("each is counted, and a few addresses are named once in each outage")
    func named() {
        var failed = FailedSends()
        for second in 0..<100 as Range<Int64> {
            for host in 1...50 as ClosedRange<UInt8> {
                failed.record(.wouldBlock, to: address(host), at: Samples.at(second * 1000))
            }
        }
        let first = failed.takeWarnings()
        #expect(first.count == FailedSends.namedMax && failed[.queueFull] == 5000)
        #expect(first[0].hasPrefix("cannot send to 10.0.0.1:7377: its queue is full; "))
        failed.record(.notPermitted, to: address(1), at: Samples.at(160_000))
        #expect(failed.takeWarnings().map { $0.hasSuffix("firewall of this host") } == [true])
        #expect(failed[.forbidden] == 1)
    }
}

@Suite("missed heartbeats")
struct MissedHeartbeatsTests {
    @Test("a follower reminds its leader after two intervals, then after each, while it follows")
    func reminders() {
        var missed = MissedHeartbeats()
        let interval = TimeSpan.milliseconds(100)
        var times: [Int64] = []
        for time in 0..<2000 as Range<Int64> {
            let now = Samples.at(time)
            if [0, 150, 300].contains(time) {
                missed.heard(Samples.db1, interval: interval, at: now)
            }
            let following = time < 750 ? Samples.db1 : nil
            if missed.due(following: following, interval: interval, at: now) != nil {
                times.append(time)
            }
        }
        #expect(times == [500, 600, 700])
        #expect(missed.deadline == nil && missed.probedLeader == nil)
    }
}
