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

    /// A decree records the new address of a member.
    func movedHostsAreWrittenDown() {
        if addressesAreWritten { return }
        let moved = hosts.filter { $0.move > 0 }
        let lost = moved.map { "\($0.node) is at \($0.place.text)" }
        violate("movedHostsAreWrittenDown", lost.joined(separator: ", "))
    }

    /// The Accept and the decree have reached every host, and have crowded out no heartbeat.
    func decreesPassNarrowLinks() {
        guard let trial = decreeTrial, let newest = history.newest else { return }
        if newest.slot == trial.decree.slot || !agree {
            violate("decreesPassNarrowLinks", "a decree has not reached all hosts; " + activities)
        } else if newest.epoch != trial.decree.epoch || jobsEnded != trial.jobsEnded {
            violate("decreesPassNarrowLinks", "a decree has ended the job")
        }
    }
}
