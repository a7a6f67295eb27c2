// SPDX-License-Identifier: Apache-2.0

// Sends and receives messages:
//
//      socket ──▶ sessions ──▶ messages, new sessions    one datagram at a time, so that the
//      socket ◀── sessions ◀── messages                  clock is read after each (R8, voter guard)
//
// A network error never ends the daemon: any datagram may be lost.

internal import Config
internal import Election
internal import Linux
internal import Paxos
internal import Session
internal import SystemPackage

struct Network: ~Copyable {
    struct Received {
        var events: [SessionEvent]
        /// Read after the datagram was received (R8, voter guard).
        var at: Instant
    }

    private(set) var sessions: Sessions
    private let ports: [Port]
    /// Ports whose address has a zone, with the address as configured: `fe80::1%eth0`.
    private let zoned: [(port: Int, host: String)]
    private var lookAtZones: Instant?
    private let resolver: Resolver
    private var book = AddressBook()
    private var contacts: [Contact] = []
    private var observedAddresses = ObservedAddresses<NodeID, SocketAddress>()
    private var random = SystemRandomNumberGenerator()
    private var buffer = [UInt8](repeating: 0, count: 2048)
    private let firstNumber: UInt64
    private var otherNumber: UInt64 = 0
    private var pending: [SessionEvent] = []
    private(set) var notices = DropNotices()
    var own = OwnAddresses()
    /// Whether this host has reached itself at the address of a contact since it last knew a leader.
    var isDisplaced = false
    private(set) var datagramsSent: UInt64 = 0
    private(set) var datagramsReceived: UInt64 = 0

    let remarks: [String]

    private static let zoneInterval = Span.seconds(5)

    /// - Parameter hosts: the addresses of `listen` as configured, without ports.
    init(
        listen: [SocketAddress],
        hosts: [String] = [],
        sessions: consuming Sessions,
        lookUp: @escaping Resolver.LookUp
    ) throws(SystemError) {
        let (ports, remarks) = try Self.bind(listen)
        let resolver = try Resolver(lookUp)
        self.ports = ports
        zoned = zip(listen, hosts).compactMap { address, host in
            guard address.scope != 0 else { return nil }
            let port = ports.firstIndex {
                $0.local.scope == address.scope && $0.local.low == address.low
            }
            return port.map { ($0, host) }
        }
        lookAtZones = zoned.isEmpty ? nil : .zero
        self.remarks = remarks
        self.resolver = resolver
        firstNumber = random.next()
        self.sessions = sessions
    }

    private static func bind(
        _ listen: [SocketAddress]
    ) throws(SystemError) -> ([Port], [String]) {
        var ports: [Port] = []
        var remarks: [String] = []
        for address in listen {
            do throws(SystemError) {
                ports.append(Port(try UDPSocket(bind: address)))
            } catch {
                switch error.errno {
                // electd also runs on a host without IPv6.
                case .addressFamilyNotSupported,
                    .addressNotAvailable
                where address == .anyIPv6(port: address.port) && listen.count > 1:
                    remarks.append(
                        "\(error): this host has no IPv6; listening on the other addresses"
                    )
                // At boot an address may appear later, and no one would restart electd then.
                case .addressNotAvailable:
                    ports.append(Port(try UDPSocket(bind: address, evenIfAbsent: true)))
                    remarks.append(
                        "\(error): this host does not have this address of Listen= yet; electd "
                            + "listens there when the host gets it"
                    )
                default: throw error
                }
            }
        }
        return (ports, remarks)
    }

    func start(_ loop: EventLoop) throws(SystemError) {
        for (index, port) in ports.enumerated() {
            try loop.add(port.socket.descriptor, .readable, token: Token.socket(index))
        }
        try loop.add(resolver.descriptor, .readable, token: Token.resolver)
    }

    /// Binds again to interfaces that were created again: a socket keeps the old interface index.
    mutating func followInterfaces(_ loop: EventLoop, at now: Instant) -> [String] {
        guard let due = lookAtZones, due <= now else { return [] }
        lookAtZones = now + Self.zoneInterval
        var remarks: [String] = []
        for (index, host) in zoned {
            let port = ports[index]
            guard let address = SocketAddress(numericHost: host, port: port.local.port),
                address.scope != port.local.scope,
                let socket = try? UDPSocket(bind: address)
            else { continue }
            try? loop.remove(port.socket.descriptor)
            port.replace(with: socket)
            try? loop.add(port.socket.descriptor, .readable, token: Token.socket(index))
            remarks.append("the interface of \(host) was created again: electd listens there again")
        }
        if !remarks.isEmpty {
            book.followInterfaces(at: now)
            lookUp(at: now)
        }
        return remarks
    }

    mutating func receive(from port: Int) throws(SystemError) -> Received? {
        guard let arrival = try ports[port].socket.receive(into: &buffer) else { return nil }
        let now = Instant.now()
        datagramsReceived += 1
        let source = arrival.source
        // A datagram that is too long is truncated here, and the session drops it.
        let datagram = Array(buffer[..<arrival.count])
        if own.take(datagram) { return Received(events: [], at: now) }
        let before = sessions.drops
        let effects = sessions.receive(
            datagram,
            from: source,
            at: now,
            using: &random
        )
        notices.note(before, sessions.drops, from: source, at: now)
        send(effects.outgoing)
        return Received(events: effects.events, at: now)
    }

    /// The nodes on whose port no process listens, according to the kernel.
    mutating func unreachable(on port: Int) -> [NodeID] {
        let dead = ports[port].socket.drainErrors()
        guard !dead.isEmpty else { return [] }
        return contacts.compactMap { contact in
            let isDead = contact.addresses.contains { text in
                book.addresses(of: text).contains { dead.contains($0) }
            }
            return isDead ? contact.node : nil
        }
    }

    /// Compares the source of a message with the addresses of the member. Returns nil if that tells
    /// nothing new, and for an address with a scope: it is the index of an interface of this host,
    /// which means nothing to others.
    mutating func news(
        _ source: SocketAddress,
        of node: NodeID
    ) -> ObservedAddresses<NodeID, SocketAddress>.News? {
        let place = source
        let news = observedAddresses.news(place, of: node) {
            contacts.first { $0.node == node }.map { contact in
                contact.addresses.filter { $0 != contact.learned }.map {
                    book.addresses(of: $0)
                }
            }
        }
        return news == .elsewhere && place.scope != 0 ? nil : news
    }

    /// Must be called when the expected addresses have changed.
    private mutating func judgePlacesAnew() { observedAddresses.judgeAnew() }

    /// Without a session the message is lost, and the replica repeats it if needed.
    mutating func send(_ envelope: Envelope, _ bytes: [UInt8], at now: Instant) {
        let key = envelope.to.key
        // Two runs use different numbers, because a peer may still have fragments of the last run.
        let sealed = sessions.seal(
            bytes,
            number: firstNumber &+ envelope.number,
            to: key,
            at: now
        )
        send(sealed.outgoing)
        if envelope.doubtsSession {
            carryOut(sessions.suspect(key, at: now, using: &random))
        }
    }

    /// Sends a probe, under a number that no message of the replica has.
    mutating func send(_ bytes: [UInt8], to node: NodeID, at now: Instant) {
        otherNumber += 1
        let number = firstNumber &- otherNumber
        let key = node.key
        send(sessions.seal(bytes, number: number, to: key, at: now).outgoing)
    }

    /// Returns a message for each invalid address.
    mutating func connect(to wanted: [Contact], at now: Instant) -> [String] {
        guard wanted != contacts else { return [] }
        for former in contacts where !wanted.contains(where: { $0.node == former.node }) {
            if let node = former.node { sessions.setEndpoints([], of: node.key) }
        }
        for former in contacts where former.node == nil && !wanted.contains(former) {
            sessions.abandon(endpoints(of: former))
        }
        contacts = wanted
        judgePlacesAnew()
        let objections = book.want(wanted.flatMap(\.addresses), at: now)
        for contact in wanted { begin(with: contact, at: now) }
        lookUp(at: now)
        return objections
    }

    private mutating func begin(with contact: Contact, at now: Instant) {
        let endpoints = endpoints(of: contact)
        if let key = contact.node?.key {
            sessions.setEndpoints(endpoints, of: key)
            guard sessions.session(with: key) == nil else { return }
            carryOut(sessions.begin(at: [], expecting: key, at: now, using: &random))
        } else if !endpoints.isEmpty {
            carryOut(
                sessions.begin(at: endpoints, expecting: nil, at: now, using: &random)
            )
        }
    }

    private func endpoints(of contact: Contact) -> [SocketAddress] {
        contact.addresses.flatMap { book.addresses(of: $0) }
    }

    private func lookUpNow(_ questions: [AddressBook.Question]) {
        for one in questions { resolver.lookUp(id: one.id, host: one.host, port: one.port) }
    }

    private mutating func lookUp(at now: Instant) {
        lookUpNow(book.questions(at: now))
    }

    var searchAt: Instant? { book.searchAt }

    /// Looks up the names of these members, and of all contacts whose key is unknown.
    mutating func search(for silent: [NodeID], at now: Instant) {
        let missing = contacts.filter { $0.node.map(silent.contains) ?? true }
        book.search(for: missing.flatMap(\.addresses), at: now)
        lookUp(at: now)
    }

    mutating func takeAnswers(at now: Instant) -> [String] {
        var failures: [String] = []
        for answer in resolver.answers() {
            let before = contacts.map { endpoints(of: $0) }
            let hasMoved = book.answer(answer.id, answer.result, at: now)
            if case .failure(let error) = answer.result, book.hasJustFailed(answer.id) {
                failures.append("\(error); trying again")
            }
            guard hasMoved else { continue }
            judgePlacesAnew()
            for (contact, old) in zip(contacts, before) where endpoints(of: contact) != old {
                if contact.node == nil { sessions.abandon(old) }
                begin(with: contact, at: now)
            }
        }
        return failures
    }

    var listening: [String] { ports.map { "\($0.local)" } }

    var deadline: Instant? {
        earlier(earlier(sessions.deadline, book.deadline), lookAtZones)
    }

    mutating func wake(at now: Instant) {
        if let due = sessions.deadline, due <= now {
            carryOut(sessions.wake(at: now, using: &random))
        }
        if let due = book.deadline, due <= now { lookUp(at: now) }
    }

    mutating func takePending() -> [SessionEvent] {
        defer { pending = [] }
        return pending
    }

    mutating func replaceRing(_ ring: KeyRing, at now: Instant) {
        carryOut(sessions.replaceRing(ring, at: now, using: &random))
    }

    mutating func dueNotices(at now: Instant) -> [String] { notices.due(at: now) }

    private mutating func carryOut(_ effects: SessionEffects) {
        send(effects.outgoing)
        pending += effects.events
    }

    private mutating func send(_ outgoing: [Outgoing]) {
        for one in outgoing {
            let address = one.endpoint
            guard let port = port(for: address) else { continue }
            _ = port.socket.send(one.datagram, to: address)
            datagramsSent += 1
        }
    }

    /// The socket with the longest common prefix, so that each network uses its own.
    private func port(for address: SocketAddress) -> Port? {
        if ports.count == 1 {
            return ports[0].local.isIPv4 == address.isIPv4 ? ports[0] : nil
        }
        let usable = ports.filter { $0.local.isIPv4 == address.isIPv4 }
        return usable.max { a, b in
            a.local.commonBits(with: address) < b.local.commonBits(with: address)
        }
    }
}

final class Port {
    var socket: UDPSocket
    private(set) var local: SocketAddress

    init(_ socket: consuming UDPSocket) {
        local = socket.local
        self.socket = socket
    }

    func replace(with socket: consuming UDPSocket) {
        local = socket.local
        self.socket = socket
    }
}
