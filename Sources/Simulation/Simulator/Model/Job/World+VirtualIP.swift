// SPDX-License-Identifier: Apache-2.0

import Election
import JobHost
import JobRules
import Paxos

extension World {
    // The virtual IP.

    mutating func holdAddress(on host: Int) {
        let machine = hosts[host].machine
        guard setup.has(.heldAddress), machine.isConnected, !machine.isAddressHeld else { return }
        machine.isAddressHeld = true
        hosts[host].process?.job.control.holdAddress("192.0.2.1", on: Self.addressConnection)
        stepJobControl(host)
    }

    mutating func releaseAddress(on host: Int) {
        guard hosts[host].machine.isAddressHeld else { return }
        hosts[host].machine.isAddressHeld = false
        hosts[host].process?.job.control.holdAddress(nil, on: Self.addressConnection)
    }

    /// The holder is killed, so it cannot remove the address.
    mutating func abandonAddress(on host: Int) {
        let machine = hosts[host].machine
        guard machine.isAddressHeld, machine.exitAt == nil, let lease = leaseOnPage(host),
            let process = hosts[host].process, !process.isPaused
        else { return }
        machine.isAddressHeld = false
        machine.abandonedAddress = (lease.epoch, lease.validUntil + .milliseconds(1500))
        process.job.control.close(Self.addressConnection)
    }

    func hasAbandonedAddress(_ host: Int) -> Bool {
        guard let address = hosts[host].machine.abandonedAddress else { return false }
        return address.epoch == leaseOnPage(host)?.epoch && local(host) < address.until
    }
}
