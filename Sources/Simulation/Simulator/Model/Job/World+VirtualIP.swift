// SPDX-License-Identifier: Apache-2.0

import Election
import JobHost
import JobRules
import Paxos

// The virtual IP that the command of `electctl run` holds in a world with `JobFeature.heldAddress`.

extension World {
    private static let virtualIP = "192.0.2.1"
    /// For how long after the end of the lease the kernel may keep an address that nobody removes.
    private static let virtualIPExpiryDelay = TimeSpan.milliseconds(1500)

    /// The running command tells the daemon that it uses the address.
    mutating func holdVirtualIP(on host: Int) {
        let runtime = hosts[host].jobRuntime
        guard jobSetup.has(.heldAddress), runtime.isHoldOpen, !runtime.program.holdsVirtualIP else {
            return
        }
        runtime.program.holdsVirtualIP = true
        hosts[host].process?.job.control.holdAddress(Self.virtualIP, on: JobConnection.virtualIP)
        stepJobControl(on: host)
    }

    /// The command has removed the address in an orderly way, and tells the daemon so.
    mutating func releaseVirtualIP(on host: Int) {
        let program = hosts[host].jobRuntime.program
        guard program.holdsVirtualIP else { return }
        program.holdsVirtualIP = false
        hosts[host].process?.job.control.holdAddress(nil, on: JobConnection.virtualIP)
    }

    /// The holder is killed, so its connection closes although the address is still in use. This is
    /// modelled only if the command is not stopping, the page shows a lease, and the daemon runs.
    mutating func abandonVirtualIP(on host: Int) {
        let program = hosts[host].jobRuntime.program
        let isStopping = program.exitsAt != nil
        guard program.holdsVirtualIP, !isStopping, let lease = leaseOnPage(of: host),
            let process = hosts[host].process, !process.isFrozen
        else { return }
        program.holdsVirtualIP = false
        program.abandonedVirtualIP = Program.AbandonedAddress(
            epoch: lease.epoch,
            expiresAt: lease.validUntil + Self.virtualIPExpiryDelay
        )
        process.job.control.close(JobConnection.virtualIP)
    }

    /// Whether an address that was abandoned in the host's present epoch has not expired yet.
    func hasAbandonedVirtualIP(_ host: Int) -> Bool {
        guard let address = hosts[host].jobRuntime.program.abandonedVirtualIP else { return false }
        return address.epoch == leaseOnPage(of: host)?.epoch
            && localTime(on: host) < address.expiresAt
    }
}
