// SPDX-License-Identifier: Apache-2.0

import Election
import Paxos

// Applications read the lease page on their host at any moment, and act at once or much later:
//
//     page ── read: leader, epoch 7 ──▶ a pause, a slow network ──▶ register: 7 or later? then yes

/// A resource that rejects writes with an older epoch, so that a former leader does no harm.
struct FencedRegister {
    private(set) var highest: UInt64 = 0
    /// Whether the register rejects older epochs. False only in a test, which shows that the
    /// checker notices it.
    var fences = true

    mutating func write(epoch: UInt64) -> Bool {
        if fences, epoch < highest { return false }
        highest = max(highest, epoch)
        return true
    }
}

/// A write by an application that has read a lease.
struct ClientRequest: Hashable {
    let host: Int
    let incarnation: UInt64
    let epoch: UInt64
    var cluster = 0
}

extension World {
    /// The applications on all hosts read their pages at the same moment.
    mutating func poll() {
        readersNeverBothHold()
        for host in hosts.indices where leads(host) {
            guard let decree = hosts[host].page.decree, clientDice.one(in: 2) else { continue }
            let request = ClientRequest(
                host: host,
                incarnation: hosts[host].incarnation,
                epoch: decree.epoch,
                cluster: cluster(of: decree)
            )
            let quickest = plan.delay.lowerBound
            let way = clientDice.pickLog(quickest...max(quickest, plan.lease * 4))
            queue.plan(.request(request), at: now + way)
        }
        queue.plan(.poll, at: now + clientDice.pick(plan.lease / 4...plan.lease))
    }

    mutating func arrive(_ request: ClientRequest) {
        let isTaken = registers[request.cluster].write(epoch: request.epoch)
        trace.record(
            now,
            request.host,
            .fencedWrite,
            request.epoch,
            "writes under epoch \(request.epoch): \(isTaken ? "taken" : "refused")"
        )
        if isTaken {
            fencedResourceTakesNoStaleWrite(request)
        } else {
            leadersAreNotRefused(request)
        }
    }
}
