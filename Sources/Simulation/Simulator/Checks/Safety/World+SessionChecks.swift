// SPDX-License-Identifier: Apache-2.0

import ElectTypes
import Election
import Paxos
import Session
import Wire

// The properties of sessions, addresses and narrow links.

extension World {
    /// A repeated datagram delivers its message once.
    func nothingIsHeardTwice(_ host: Int, _ datagram: Datagram) {
        let isNew =
            hosts[host].process?.sessionLayer?.heard.insert(datagram.serial).inserted ?? true
        if !isNew {
            violate("nothingIsHeardTwice", "n\(host + 1) hears datagram \(datagram.serial) again")
        }
    }

    /// A datagram delivers only the message that was encrypted.
    func onlyWhatWasSentIsHeard(
        _ host: Int,
        _ bytes: [UInt8],
        _ datagram: Datagram
    ) {
        if datagram.message.map({ $0 != bytes }) ?? !longMessages.contains(bytes) {
            violate("onlyWhatWasSentIsHeard", "n\(host + 1) hears \(bytes)")
        }
    }
}
