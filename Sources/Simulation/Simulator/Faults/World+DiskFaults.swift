// SPDX-License-Identifier: Apache-2.0

import Election
import JobHost
import JobRules
import Paxos
import RecordFormat

extension World {
    /// Whether messages of the host reach the other one, and both belong to the same cluster.
    func isMet(_ other: Host, by host: Int) -> Bool {
        (other.move == 0 || knows(host, other.index))
            && cluster(of: other.index) == cluster(of: host)
    }

    mutating func wipe(_ host: Int) {
        // Without a decree an operator would have to found the cluster again.
        guard history.newest != nil, !isUnusedMachine(host), hosts[host].process?.isStarted ?? true,
            mayLoseDisk(host)
        else { return }
        crash(host, power: faultDice.one(in: 2))
        _ = createIdentity(host)
        trace.record(now, host, .diskLost, hosts[host].incarnation, "DISK LOST, a new identity")
        queue.plan(
            .boot(host: host),
            at: now + faultDice.pickLog(Self.shortestDowntime...plan.lease * 4)
        )
    }

    /// 15 ms, as in the daemon, until the other copy is written.
    static let quiet: Moment = 15_000_000

    mutating func begin(_ host: Int, _ kind: DiskOperation.Kind, _ write: RecordWrite?) {
        guard let process = hosts[host].process else { return }
        tickets += 1
        process.operation = DiskOperation(kind: kind, write: write, ticket: tickets)
        if let write { hosts[host].drive.write(write) }
        diskDice = diskLanes.next(host)
        var time = diskDice.pick(plan.sync) + (sickness?.syncDelay(on: host) ?? 0)
        var fails = false
        if injectsFaults {
            if plan.has(.slowSync), diskDice.one(in: 20),
                strikes(.slowSync, on: host, "a sync takes long")
            {
                time += diskDice.pickLog(plan.lease / 20...plan.lease * 3)
            }
            if plan.has(.hangingSync), diskDice.one(in: 80),
                strikes(.hangingSync, on: host, "until the faults are over")
            {
                return
            }
            fails =
                plan.has(.failedSync) && diskDice.one(in: 60)
                && strikes(.failedSync, on: host, "a sync will fail")
        }
        queue.plan(
            .synced(host: host, run: process.run, ticket: tickets, fails: fails),
            at: now + time
        )
    }

    /// A sync that hung ends when the faults end.
    mutating func freeDisk(of host: Int) {
        guard let process = hosts[host].process, let operation = process.operation else { return }
        queue.plan(
            .synced(host: host, run: process.run, ticket: operation.ticket, fails: false),
            at: now + plan.sync.upperBound
        )
    }

    /// Whether the plan lets a fault destroy the record of this host now.
    func mayLoseDisk(_ host: Int) -> Bool {
        guard plan.keepsMajority else { return true }
        guard history.newest != nil else { return false }
        var without = self
        without.hosts[host].staysDown = true
        // A host whose record has rotted runs on, and notices the loss only at its next start.
        for other in hosts where without.hosts[other.index].drive.durable(other.node) == nil {
            without.hosts[other.index].staysDown = true
        }
        return without.isElectable(cluster(of: host))
    }

    /// Damages the older copy or, if both are equal, either one or sometimes both.
    ///
    /// The newest copy is never damaged alone while the other one is older: no protocol survives a
    /// disk that loses what it has synced.
    mutating func rot(_ host: Int) {
        let node = hosts[host].node
        guard let a = hosts[host].drive.number(.a, of: node),
            let b = hosts[host].drive.number(.b, of: node)
        else { return }
        hosts[host].hasDamagedCopy = true
        if a == b, faultDice.one(in: 6), mayLoseDisk(host) {
            for side in RecordSide.allCases { hosts[host].drive.rot(side, &faultDice) }
            return trace.record(now, host, .rot, 2, "BOTH COPIES ROT")
        }
        let side: RecordSide = a == b ? (faultDice.one(in: 2) ? .a : .b) : (a < b ? .a : .b)
        hosts[host].drive.rot(side, &faultDice)
        trace.record(now, host, .rot, 1, "COPY \(side) ROTS")
    }
}
