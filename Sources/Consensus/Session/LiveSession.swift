// SPDX-License-Identifier: Apache-2.0

import ElectTypes

/// The keys and counters of an established session, which encrypt and decrypt its datagrams.
struct LiveSession: Sendable {
    let description: EstablishedSession
    /// The number of this session in received datagrams.
    let localIndex: UInt32
    /// The number of this session in sent datagrams.
    let remoteIndex: UInt32
    let clusterKey: ClusterKey
    private let sendKey: CipherKey
    private let receiveKey: CipherKey

    /// The HMAC of handshake message 1, by which the responder recognises a delayed duplicate.
    let message1Proof: [UInt8]
    /// The last handshake message. The initiator puts it before each datagram until the first reply
    /// arrives, and the responder keeps it to recognise those repetitions.
    private(set) var message3: [UInt8]
    private(set) var window = ReplayWindow()
    private(set) var sealed: UInt64 = 0
    private(set) var lastHeard: Instant
    /// When a newer session replaced this one; nil if none has.
    var replaced: Instant?
    /// When the session ends even if it is in use; nil if there is no such time.
    var endsAt: Instant?
    var helloRequestedAt: Instant

    init(
        description: EstablishedSession,
        localIndex: UInt32,
        remoteIndex: UInt32,
        clusterKey: ClusterKey,
        keys: (send: CipherKey, receive: CipherKey),
        message1Proof: [UInt8],
        message3: [UInt8]
    ) {
        self.description = description
        self.localIndex = localIndex
        self.remoteIndex = remoteIndex
        self.clusterKey = clusterKey
        (sendKey, receiveKey) = keys
        self.message1Proof = message1Proof
        self.message3 = message3
        lastHeard = description.established
        helloRequestedAt = description.established
    }

    private var preface: [UInt8] { description.role == .initiator ? message3 : [] }

    mutating func seal(_ plaintext: [UInt8], as kind: DatagramKind) -> [UInt8] {
        precondition(sealed < .max, "session \(localIndex) has no counter left")
        var header = [datagramVersion, kind.rawValue]
        header.reserveCapacity(DatagramSize.transportHeader)
        header.append(littleEndian: remoteIndex)
        header.append(littleEndian: sealed)

        // The nonce is four zeros and the counter, and the header has the index in place of the
        // zeros. So append nonce, ciphertext and tag together, and then write the index over the
        // zeros.
        var datagram = preface
        let start = datagram.count
        let addedBytes = DatagramSize.transportHeader + plaintext.count + CipherKey.tagBytes
        datagram.reserveCapacity(start + addedBytes)
        datagram.append(datagramVersion)
        datagram.append(kind.rawValue)
        sendKey.seal(plaintext, counter: sealed, authenticating: header, onto: &datagram)
        sealed += 1
        datagram.replace(littleEndian: remoteIndex, at: start + DatagramSize.prefix)
        return datagram
    }

    enum Opened {
        /// `isNewest`: no datagram with a higher counter has arrived.
        case plaintext([UInt8], isNewest: Bool)
        case dropped(DropCause)
    }

    mutating func open(_ datagram: consuming [UInt8], at now: Instant) -> Opened {
        let counterOffset = DatagramSize.prefix + DatagramSize.index
        let counter = datagram.littleEndian(at: counterOffset, as: UInt64.self)
        guard window.admits(counter) else { return .dropped(.replay) }
        let header = [UInt8](datagram[..<DatagramSize.transportHeader])
        datagram.replace(littleEndian: UInt32(0), at: DatagramSize.prefix)
        guard
            let plaintext = receiveKey.open(
                datagram[DatagramSize.prefix...],
                authenticating: header
            )
        else { return .dropped(.authentication) }
        let isNewest = counter >= window.next
        window.commit(counter)
        lastHeard = max(lastHeard, now)
        if description.role == .initiator { message3 = [] }
        return .plaintext(plaintext, isNewest: isNewest)
    }
}
