// SPDX-License-Identifier: Apache-2.0

import Election
import Paxos

// The fault `move` gives a host another address, without telling the other hosts.

extension World {
    /// Draws an address for the host, which may be its present one. Hosts with a copied disk never move.
    mutating func changeAddress(of host: Int) {
        let number = faultPRNG.below(HostAddress.countPerHost)
        guard number != hosts[host].addressNumber, host < plan.memberCount else { return }
        hosts[host].addressNumber = number
        log(.newAddress, on: host, detail: number, "MOVES TO \(hosts[host].address.text)")
    }

    /// Two hosts that move at the same time cannot always find each other, and no property demands
    /// that they do. So when the faults end, one host of each such pair returns to its first address.
    mutating func restoreLostAddresses() {
        for host in hosts.indices where !hosts[host].hasFirstAddress {
            for peer in hosts.indices where peer > host && !hosts[peer].hasFirstAddress {
                let canMeet =
                    willKnowAddress(of: peer, on: host) || willKnowAddress(of: host, on: peer)
                if canMeet { continue }
                hosts[peer].addressNumber = HostAddress.firstNumber
                log(.firstAddress, on: peer, detail: host, "RETURNS TO ITS FIRST ADDRESS")
            }
        }
    }

    /// Whether the host knows its peer's present address, and will still know it after it has learned
    /// the newest decree.
    private func willKnowAddress(of peer: Int, on host: Int) -> Bool {
        hasStoredAddress(of: peer, on: host)
            && isPresentAddress(of: peer, in: histories[clusterIndex(of: host)].newest)
    }
}
