// SPDX-License-Identifier: Apache-2.0

// The programs that `Program=` names, their deployments, and the virtual IP under `electctl run`.

import Election
import JobRules
import Paxos
import JobHost

/// A release whose command or service fails soon after each start, so that only leaders notice.
struct BadRelease {
    let rollbackAt: Moment
    /// The epoch one minute before the rollback, when the back-offs have reached their limits.
    var lateEpoch: UInt64?
}

extension World {
    static let sidecarConnection: UInt64 = 3
    private static let addressConnection: UInt64 = 4

    mutating func reportReady(
        _ program: ReadySettings.Condition,
        on host: Int,
        _ connection: UInt64
    ) {
        let clock = local(host)
        hosts[host].process?.job.control.readiness
            .record(program.name, failure: nil, from: connection, at: clock)
        schedule(.daemon, on: host)
    }

    mutating func runSidecar(_ host: Int) {
        reportReady(JobSetup.sidecar, on: host, Self.sidecarConnection)
    }

    /// Restarts the program on the standbys, and then asks for a transfer.
    mutating func deploy() {
        guard let leader else { return }
        for host in hosts.indices where host != leader {
            end(.program, on: host, for: faultDice.pickLog(Self.second / 100...Self.second))
        }
        order(.transfer(to: nil), on: leader)
    }

    /// `electctl run` gets SIGTERM, and announces a planned stop. It is back a second later.
    mutating func terminateProgram(on host: Int) {
        trace.record(now, host, .signal, 1, "the program GETS SIGTERM")
        hosts[host].process?.job.control.readiness.announceStop(on: Self.holdConnection)
        end(.program, on: host, for: .seconds(1))
    }

    // A bad release.

    mutating func breakJob(on host: Int) {
        hosts[host].machine.defect = .failingService
        schedule(.program, on: host)
        if setup.usesUnits { kill([JobSetup.service], on: host) }
    }

    mutating func installBadRelease() {
        for host in hosts.indices { breakJob(on: host) }
        let moveAfter = setup.moveAfter.nanoseconds
        let passesSoon = setup.usesUnits && faultDice.one(in: 2)
        let time = passesSoon ? faultDice.pick(moveAfter / 2...moveAfter * 3) : 150 * Self.second
        jobWatch.progress.badRelease = BadRelease(rollbackAt: now + time)
    }

    /// Counts the moves, and rolls the release back in the end.
    mutating func watch(_ release: BadRelease) {
        guard now >= release.rollbackAt - 60 * Self.second else { return }
        let epoch = history.newest?.epoch ?? 0
        jobWatch.progress.badRelease?.lateEpoch = release.lateEpoch ?? epoch
        guard now >= release.rollbackAt else { return }
        fruitlessMovesAreRare(movesInLastMinute: epoch - (release.lateEpoch ?? epoch))
        trace.record(now, leader ?? 0, .jobChange, 0, "THE ROLLBACK")
        jobWatch.progress.badRelease = nil
        if setup.usesUnits { rollBackService() } else { rollBackCommand() }
        beginOutage()
    }

    /// Repairs one host. The others stay broken, so they are the standbys for the last fault.
    private mutating func rollBackService() {
        guard let host = faultDice.choose(possibleLeaders.map(\.index)) else { return }
        hosts[host].machine.defect = nil
        jobWatch.progress.isLastFaultDue = true
    }

    /// Repairs all hosts but the leader, if another one may lead.
    private mutating func rollBackCommand() {
        for host in hosts.indices where host != leader { hosts[host].machine.defect = nil }
        if ableHosts.isEmpty, let leader { hosts[leader].machine.defect = nil }
    }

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
