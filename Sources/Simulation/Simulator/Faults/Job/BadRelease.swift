// SPDX-License-Identifier: Apache-2.0

import Election
import JobHost
import JobRules
import Paxos

// The programs that `Program=` names, their deployments, and the virtual IP under `electctl run`.

/// A release whose command or service fails soon after each start, so that only leaders notice.
struct BadRelease {
    let rollbackAt: Moment
    /// The epoch one minute before the rollback, when the back-offs have reached their limits.
    var lateEpoch: UInt64?
}

extension World {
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
}
