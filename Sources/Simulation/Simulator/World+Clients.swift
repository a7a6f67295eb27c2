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
            34,
            request.epoch,
            "writes under epoch \(request.epoch): \(isTaken ? "taken" : "refused")"
        )
        if isTaken {
            fencedResourceTakesNoStaleWrite(request)
        } else {
            leadersAreNotRefused(request)
        }
    }

    mutating func readersNeverBothHold() {
        let all = hosts.indices.filter { leads($0) }
        guard all.count > 1 else { return }
        for own in histories.indices {
            let holders = all.filter { cluster(of: hosts[$0].page.decree) == own }
            guard holders.count > 1, !mayOverlap(holders[0], holders[1]) else { continue }
            let names = holders.map { "\(hosts[$0].node)" }.joined(separator: " and ")
            violate("readersNeverBothHold", "\(names) read that they lead")
        }
    }

    mutating func fencedResourceTakesNoStaleWrite(_ request: ClientRequest) {
        let last = histories[request.cluster].lastWrite
        if let last, request.epoch < last.epoch {
            return violate(
                "fencedResourceTakesNoStaleWrite",
                "n\(request.host + 1) wrote under epoch \(request.epoch), after "
                    + "n\(last.host + 1) under \(last.epoch)"
            )
        }
        if let last, request.epoch == last.epoch, request != last {
            violate(
                "fencedResourceTakesNoStaleWrite",
                "n\(request.host + 1) and n\(last.host + 1) both wrote under epoch \(request.epoch)"
            )
        }
        histories[request.cluster].lastWrite = request
    }

    mutating func leadersAreNotRefused(_ request: ClientRequest) {
        guard leads(request.host), !hosts[request.host].countsByDrift,
            hosts[request.host].incarnation == request.incarnation,
            hosts[request.host].page.decree?.epoch == request.epoch
        else { return }
        violate(
            "leadersAreNotRefused",
            "n\(request.host + 1) leads epoch \(request.epoch) and is refused"
        )
    }

    /// The last event for watchers agrees with the page, unless an event waits for the disk.
    mutating func watchHasNoGap(_ host: Int) {
        guard let process = hosts[host].process, process.isStarted, !process.isPaused else {
            return
        }
        let page = Snapshot(hosts[host].page)
        if process.told != page {
            violate("watchHasNoGap", "\(hosts[host].node) told \(process.told) and shows \(page)")
        }
    }
}

struct Snapshot: Hashable, CustomStringConvertible {
    let standing: Standing
    let slot: Slot

    init(_ page: Page) {
        standing = page.standing
        slot = page.decree?.slot ?? 0
    }

    var description: String { "\(standing) in slot \(slot)" }
}
