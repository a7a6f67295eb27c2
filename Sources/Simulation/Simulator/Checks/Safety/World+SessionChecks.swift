// SPDX-License-Identifier: Apache-2.0

import ElectTypes
import Election
import Paxos
import Session
import Wire

// What the real sessions guarantee against duplicated, damaged and replayed datagrams.

extension World {
    /// Checks a message that a session has decrypted. Must be called for each one that is
    /// delivered.
    func checkDecrypted(_ bytes: [UInt8], from datagram: Datagram, on host: Int) {
        nothingIsHeardTwice(datagram, on: host)
        onlyWhatWasSentIsHeard(bytes, from: datagram, on: host)
    }

    /// A datagram delivers its message at most once, however often it arrives.
    private func nothingIsHeardTwice(_ datagram: Datagram, on host: Int) {
        let insertion = hosts[host].process?.sessionLayer?.deliveredSerials.insert(datagram.serial)
        guard let insertion, !insertion.inserted else { return }
        violate(.nothingIsHeardTwice, "\(hostLabel(host)) hears datagram \(datagram.serial) again")
    }

    /// A datagram delivers only the message that was encrypted into it. A fragment has no plaintext
    /// of its own, so the message that it completes must be among those that were sent in
    /// fragments.
    private func onlyWhatWasSentIsHeard(_ bytes: [UInt8], from datagram: Datagram, on host: Int) {
        let wasSent = datagram.plaintext.map { $0 == bytes } ?? fragmentedMessages.contains(bytes)
        if !wasSent { violate(.onlyWhatWasSentIsHeard, "\(hostLabel(host)) hears \(bytes)") }
    }
}
