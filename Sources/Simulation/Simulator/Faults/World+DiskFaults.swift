// SPDX-License-Identifier: Apache-2.0

import Election
import Paxos
import RecordFormat

// Disks are slow, hang, fail to sync, flip bits, or are lost altogether.

extension World {
    /// Decides how the next sync of a host goes. Returns nil if it hangs until the faults are over.
    mutating func drawSync(on host: Int) -> (duration: TimeSpan, fails: Bool)? {
        diskPRNG = diskPRNGByHost.next(for: host)
        var duration = diskPRNG.pick(plan.syncTime)
        if let recurringFault { duration += recurringFault.syncDelay(on: host) }
        guard injectsFaults else { return (duration, fails: false) }
        if plan.has(.slowSync), diskPRNG.one(in: FaultOdds.slowSync),
            tryInject(.slowSync, on: host, "a sync takes long")
        {
            // The delay ranges from harmless to longer than the lease.
            duration += diskPRNG.pickLogUniform(plan.lease / 20...plan.lease * 3)
        }
        if plan.has(.hangingSync), diskPRNG.one(in: FaultOdds.hangingSync),
            tryInject(.hangingSync, on: host, "until the faults are over")
        {
            return nil
        }
        let fails =
            plan.has(.failedSync) && diskPRNG.one(in: FaultOdds.failedSync)
            && tryInject(.failedSync, on: host, "a sync will fail")
        return (duration, fails)
    }

    /// Lets the sync that is under way finish soon, in case it hangs.
    mutating func endHangingSync(on host: Int) {
        guard let process = hosts[host].process, let operation = process.diskOperation else {
            return
        }
        schedule(
            .syncEnds(host: host, run: process.run, operation: operation.number, fails: false),
            after: plan.syncTime.upperBound
        )
    }

    /// Damages the older copy of the record. If both are equal, it damages either one, or rarely both.
    ///
    /// The newest copy is never damaged alone while the other one is older, because no protocol
    /// survives a disk that silently loses what it has synced.
    mutating func rotRecord(on host: Int) {
        let node = hosts[host].node
        guard let idInA = hosts[host].disk.recordID(in: .a, of: node),
            let idInB = hosts[host].disk.recordID(in: .b, of: node)
        else { return }
        let areEqual = idInA == idInB
        hosts[host].hasDamagedRecordCopy = true
        // One in six of these faults destroys the record, if the plan allows that.
        if areEqual, faultPRNG.one(in: 6), mayLoseDisk(host) {
            for side in RecordSide.allCases { hosts[host].disk.flipRandomBit(in: side, &faultPRNG) }
            return log(.bothCopiesRot, on: host, "BOTH COPIES ROT")
        }
        let damagesA = areEqual ? faultPRNG.flipCoin() : idInA < idInB
        let side: RecordSide = damagesA ? .a : .b
        hosts[host].disk.flipRandomBit(in: side, &faultPRNG)
        log(.oneCopyRots, on: host, "COPY \(side) ROTS")
    }

    /// Replaces the host's disk with an empty one, so that the host returns as a new node.
    mutating func wipeDisk(of host: Int) {
        // Before the first decree, an operator would have to create the cluster again.
        guard history.newest != nil, !isReservedForCopy(host), !hosts[host].isStarting,
            mayLoseDisk(host)
        else { return }
        crash(host, losingPower: faultPRNG.flipCoin())
        createIdentity(on: host)
        log(.diskLost, on: host, detail: hosts[host].incarnation, "DISK LOST, a new identity")
        scheduleStart(of: host, within: plan.longestDowntime)
    }

    /// Whether the plan lets a fault destroy the record of this host now.
    func mayLoseDisk(_ host: Int) -> Bool {
        guard plan.keepsMajority else { return true }
        return history.newest != nil && canElect(withoutDiskOf: host)
    }

    func canElect(withoutDiskOf host: Int) -> Bool {
        var afterLoss = self
        afterLoss.hosts[host].staysDown = true
        // A host whose record has rotted keeps running, and notices the loss only at its next start.
        for other in hosts
        where afterLoss.hosts[other.index].disk.durableRecord(of: other.node) == nil {
            afterLoss.hosts[other.index].staysDown = true
        }
        return afterLoss.canElect(in: clusterIndex(of: host))
    }
}
