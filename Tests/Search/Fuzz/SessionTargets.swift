// SPDX-License-Identifier: Apache-2.0

import ElectTypes
import Election
import Paxos

@testable import Session

/// Two hosts with one cluster key: alpha has a session with beta, has answered another handshake of
/// beta, and has begun one itself.
struct SessionPair {
    static let standing = SessionPair()
    static let clusterKey = certain(ClusterKey(bytes: [UInt8](repeating: 7, count: 32)))
    static let versions: ClosedRange<UInt8> = 1...2
    static let now = Instant.zero + .seconds(1)
    static let stranger = SocketAddress(ipv4: (192, 0, 2, 66), port: 666)
    static let homes = [
        SocketAddress(ipv4: (10, 0, 0, 1), port: 7377),
        SocketAddress(ipv4: (10, 0, 0, 2), port: 7377),
    ]

    var alpha: Sessions
    private(set) var beta: Sessions
    var random = SplitMix64(seed: 1)
    /// Datagrams for alpha that have not arrived.
    private(set) var genuine: [[UInt8]] = []

    private init() {
        func host(_ name: String, _ random: inout SplitMix64) -> Sessions {
            Sessions(
                identity: StaticKey(using: &random),
                name: name,
                versions: Self.versions,
                ring: KeyRing(Self.clusterKey),
                using: &random
            )
        }
        alpha = host("alpha", &random)
        beta = host("beta", &random)
        alpha.setEndpoints([Self.homes[1]], of: beta.key)
        beta.setEndpoints([Self.homes[0]], of: alpha.key)

        let opening = Self.begin(&beta, with: alpha.key, &random)
        let answer = Self.receive(opening, &alpha, from: 1, &random)
        _ = Self.receive(answer, &beta, from: 0, &random)
        let hello = beta.seal([1, 2, 3], to: alpha.key, at: Self.now)
        _ = Self.receive(hello.outgoing.map(\.datagram), &alpha, from: 1, &random)

        // Half a handshake from each side, and the next datagrams of beta.
        let second = Self.begin(&beta, with: alpha.key, &random)
        _ = Self.receive(second, &alpha, from: 1, &random)
        let question = Self.begin(&alpha, with: beta.key, &random)
        genuine += Self.receive(question, &beta, from: 0, &random)
        for length in [2, 3000] {
            let message = [UInt8](repeating: 6, count: length)
            genuine += beta.seal(message, to: alpha.key, at: Self.now).outgoing.map(\.datagram)
        }
        genuine += second + Self.begin(&beta, with: alpha.key, &random)
    }

    private static func begin(
        _ host: inout Sessions,
        with peer: PublicKey,
        _ random: inout SplitMix64
    ) -> [[UInt8]] {
        host.outgoingHandshakes = []
        return host.begin(at: [], expecting: peer, at: now, using: &random).outgoing.map(\.datagram)
    }

    private static func receive(
        _ datagrams: [[UInt8]],
        _ host: inout Sessions,
        from sender: Int,
        _ random: inout SplitMix64
    ) -> [[UInt8]] {
        datagrams.flatMap { datagram in
            host.receive(datagram, from: homes[sender], at: now, using: &random)
                .outgoing.map(\.datagram)
        }
    }
}

extension FuzzTarget {
    static let datagram = FuzzTarget(
        name: "datagram",
        examples: { SessionPair.standing.genuine },
        read: { input in
            var pair = SessionPair.standing
            let effects = pair.alpha.receive(
                input,
                from: SessionPair.stranger,
                at: SessionPair.now,
                using: &pair.random
            )
            let sent = effects.outgoing.reduce(0) { $0 + $1.datagram.count }
            demand(sent <= input.count, "\(input.count) bytes are answered with \(sent)")
            // Only bytes that a member has encrypted have an effect. Handshake message 3 may come
            // before them.
            let head = input.prefix(DatagramSize.message3)
            let isGenuine = pair.genuine.contains { $0.starts(with: head) }
            let isSilent = effects.events.isEmpty && effects.outgoing.isEmpty
            demand(isSilent || isGenuine, "a stranger has caused \(effects)")
        }
    )
}

extension FuzzTarget {
    /// A handshake with a host that has the cluster key and breaks the protocol: either the Noise
    /// message is arbitrary and its proof is right, or the encrypted payload is arbitrary.
    static let handshake = FuzzTarget(
        name: "handshake",
        examples: {
            let introduction = Introduction(
                name: "gamma",
                versions: SessionPair.versions
            )
            let noise = SessionPair.standing.genuine.map { Array($0.dropFirst(6)) }
            return (0..<5).map { [$0] + introduction.bytes } + noise.map { [0] + $0 }
        },
        read: { input in
            var input = InputBytes(input)
            switch input.byte() % 5 {
            case 0: Insider.asked.sendNoise(input.all(), as: .message1)
            case 1: Insider.asked.sendNoise(input.all(), as: .message2)
            case 2: Insider.asked.sendNoise(input.all(), as: .message3)
            case 3: Insider.asked.introduce(input.all())
            default: Insider.answered.introduce(input.all())
            }
        }
    )
}

/// A host with the cluster key and its own key pair, just before it introduces itself to alpha.
/// The handshake up to there is the same for all inputs.
private struct Insider {
    private var pair = SessionPair.standing
    private var noise: NoiseHandshake
    /// The start of the datagram with the introduction.
    private var head: [UInt8] = []

    /// Alpha has sent message 1.
    static let asked: Insider = {
        var insider = Insider(isInitiator: false)
        let question = insider.pair.alpha.outgoingHandshakes[0].attempt
        insider.read(question.message1, indices: 1)
        insider.head = start(.message2, [question.localIndex, 5])
        return insider
    }()

    /// Alpha has answered message 1.
    static let answered: Insider = {
        var insider = Insider(isInitiator: true)
        let padding = [UInt8](repeating: 0, count: DatagramSize.message1Padding)
        let question = start(.message1, [5]) + certain(try? insider.noise.write(padding))
        let answer = certain(insider.send(question).outgoing.first).datagram
        insider.read(answer, indices: 2)
        insider.head = start(.message3, [answer.littleEndian(at: 6, as: UInt32.self)])
        return insider
    }()

    private init(isInitiator: Bool) {
        noise = NoiseHandshake(
            .xxPSK3,
            isInitiator: isInitiator,
            prologue: handshakePrologue,
            preSharedKey: SessionPair.clusterKey.bytes,
            ownStatic: certain(StaticKey(bytes: [UInt8](repeating: 8, count: 32))),
            ownEphemeral: certain(StaticKey(bytes: [UInt8](repeating: 9, count: 32)))
        )
    }

    private mutating func read(_ datagram: [UInt8], indices: Int) {
        let start = DatagramSize.prefix + indices * DatagramSize.index
        let end = datagram.count - HandshakeKey.proofBytes
        _ = certain(try? noise.read(Array(datagram[start..<end])))
    }

    private static func start(_ kind: DatagramKind, _ indices: [UInt32]) -> [UInt8] {
        var start = [datagramVersion, kind.rawValue]
        for index in indices { start.append(littleEndian: index) }
        return start
    }

    private mutating func send(_ unproven: [UInt8]) -> SessionEffects {
        var datagram = unproven
        HandshakeKey(SessionPair.clusterKey).addProof(to: &datagram)
        return pair.alpha.receive(
            datagram,
            from: SessionPair.stranger,
            at: SessionPair.now,
            using: &pair.random
        )
    }

    /// Sends a handshake datagram with an arbitrary Noise message.
    func sendNoise(_ noise: [UInt8], as kind: DatagramKind) {
        var insider = self
        var size = DatagramSize.message1
        var indices = [UInt32(5)]
        if kind == .message2 { indices = [pair.alpha.outgoingHandshakes[0].attempt.localIndex, 5] }
        if kind == .message3 {
            size = DatagramSize.message3
            indices = [pair.alpha.halfOpen[0].attempt.localIndex]
        }
        let start = Self.start(kind, indices)
        let room = size - start.count - HandshakeKey.proofBytes
        _ = insider.send(start + Self.padded(noise, to: room))
    }

    /// Sends an arbitrary introduction. Alpha has a session with this host only if it is valid.
    func introduce(_ payload: [UInt8]) {
        var insider = self
        let payload = Self.padded(payload, to: Introduction.bytesCount)
        let effects = insider.send(head + certain(try? insider.noise.write(payload)))
        let met = Introduction(bytes: payload)
        let names = effects.events.compactMap { event -> String? in
            if case .established(let session, _) = event { session.peer.name } else { nil }
        }
        demand(
            names == (met.map { [$0.name] } ?? []),
            "established with \(names), not \(met as Any)"
        )
    }

    private static func padded(_ bytes: [UInt8], to count: Int) -> [UInt8] {
        bytes.prefix(count) + [UInt8](repeating: 0, count: max(0, count - bytes.count))
    }
}

extension FuzzTarget {
    /// Fragments of messages in any order, from a peer that breaks the protocol.
    ///
    /// An input has eight bytes for each fragment: number, length, place, surplus bytes, and the
    /// time until the next one.
    static let fragments = FuzzTarget(
        name: "fragments",
        examples: {
            [[0x0B, 0xB8], [0x04, 0x00], [0xFF, 0xFF]].map { length in
                (0..<UInt8(3)).flatMap { [1] + length + [0, $0, 0, 0, 1] }
            }
        },
        read: { input in
            var input = InputBytes(input)
            var reassembly = Reassembly()
            var now = Instant.zero
            while !input.isEmpty {
                let number = input.byte()
                let length = input.word()
                let place = input.word()
                let surplus = Int(Int8(bitPattern: input.byte()))
                now = now + .milliseconds(input.word())
                let rest = max(0, length - place * Fragment.chunkBytes)
                let chunk = max(0, min(Fragment.chunkBytes, rest) + surplus)
                var plaintext: [UInt8] = []
                plaintext.append(littleEndian: UInt64(number))
                plaintext.append(littleEndian: UInt32(length))
                plaintext.append(littleEndian: UInt16(place))
                plaintext += [UInt8](repeating: number, count: chunk)
                guard let fragment = Fragment(plaintext: plaintext) else { continue }
                var dropped: UInt64 = 0
                let outcome = reassembly.add(fragment, at: now, dropped: &dropped)
                demand(reassembly.count <= Reassembly.messagesMax, "\(reassembly.count) wait")
                if case .complete(let message) = outcome {
                    let isWhole = message.count == length && message.allSatisfy { $0 == number }
                    demand(isWhole, "a message of \(message.count) bytes, not \(length)")
                }
            }
        }
    )
}
