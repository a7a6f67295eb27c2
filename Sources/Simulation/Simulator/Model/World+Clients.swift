// SPDX-License-Identifier: Apache-2.0

import Election
import Paxos

// Applications read the lease page on their host at any moment, and act on it at once or much later.
// The epoch is their fencing token:
//
//     page ── read: leader, epoch 7 ──▶ a freeze, a slow network ──▶ the register compares the epoch

/// A resource that rejects writes with an older epoch, so that a former leader does no harm.
struct FencedRegister {
    private var highestEpoch: UInt64 = 0
    /// False only in a test, which shows that the checks notice a register without fencing.
    var rejectsOlderEpochs = true

    /// Returns whether the register accepts the write.
    mutating func write(epoch: UInt64) -> Bool {
        if rejectsOlderEpochs, epoch < highestEpoch { return false }
        highestEpoch = max(highestEpoch, epoch)
        return true
    }
}

/// A write by an application that has read a lease on its host.
struct FencedWrite: Hashable {
    let host: Int
    /// The host's `incarnation` when the application read the page.
    let incarnation: UInt64
    let epoch: UInt64
    /// The index of the cluster whose register receives the write.
    var cluster = World.firstCluster
}

extension World {
    /// Lets the applications on all hosts read their pages at the same moment, which they do at least
    /// once in each lease. An application that finds a lease may send a write.
    mutating func readLeasePages() {
        readersNeverBothHold()
        for host in hosts.indices where leads(host) {
            guard let decree = hosts[host].page.decree, clientPRNG.flipCoin() else { continue }
            sendFencedWrite(from: host, under: decree)
        }
        let readInterval = plan.lease / 4...plan.lease
        schedule(.readLeasePages, after: clientPRNG.pick(readInterval))
    }

    /// Sends a write that may take so long that another host leads when it arrives.
    private mutating func sendFencedWrite(from host: Int, under decree: Decree) {
        let write = FencedWrite(
            host: host,
            incarnation: hosts[host].incarnation,
            epoch: decree.epoch,
            cluster: clusterIndex(of: decree)
        )
        let shortestDelay = plan.packetDelay.lowerBound
        let longestDelay = max(shortestDelay, plan.longestStall)
        let delay = clientPRNG.pickLogUniform(shortestDelay...longestDelay)
        schedule(.fencedWrite(write), after: delay)
    }

    /// The write arrives at the register of its cluster.
    mutating func perform(_ write: FencedWrite) {
        let isAccepted = registers[write.cluster].write(epoch: write.epoch)
        log(
            .fencedWrite,
            on: write.host,
            detail: write.epoch,
            "writes under epoch \(write.epoch): \(isAccepted ? "taken" : "refused")"
        )
        if isAccepted {
            fencedResourceTakesNoStaleWrite(write)
        } else {
            leadersAreNotRefused(write)
        }
    }
}
