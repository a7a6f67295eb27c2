// SPDX-License-Identifier: Apache-2.0

import Election
import Paxos
import RecordFormat

extension World {
    /// Reads the disk, and writes both copies again before the host sends anything.
    mutating func readRecord(_ host: Int) {
        guard let process = hosts[host].process else { return }
        let found: Record
        switch hosts[host].drive.recover(hosts[host].node) {
        case .recovered(let record, let slots):
            found = record
            process.slots = slots
            memoryIsKept(host, record)
        case .lost(let lost):
            trace.record(now, host, .recordLost, 0, "MEMORY LOST: \(lost.reason)")
            lostMemoryHasACause(host, lost)
            found = createIdentity(host)
            process.slots = RecordSlots(a: found.id, b: found.id)
        case .unreadable(let reason):
            return violate("recordsAreReadable", "\(hosts[host].node): \(reason)")
        }
        let (record, writes) = process.slots.renew(found)
        process.record = record
        begin(host, .renewal(writes), nil)
    }

    mutating func renewed(_ host: Int, _ rest: [RecordWrite], fails: Bool) {
        if fails {
            trace.record(
                now,
                host,
                .startFailed,
                0,
                "cannot start: the state directory cannot be written"
            )
            exit(host)
            return queue.plan(.boot(host: host), at: now + 20_000_000)
        }
        if let next = rest.first {
            begin(host, .renewal(Array(rest.dropFirst())), next)
        } else {
            ready(host)
        }
    }

    /// A host that has lost its disk is a new node (R2, identity), which can only ask to join (R20,
    /// who may found).
    mutating func createIdentity(_ host: Int) -> Record {
        // A copy of this state directory may have a higher incarnation.
        let stateOwner = hosts[host].stateOwner
        let last = hosts.filter { $0.stateOwner == stateOwner }.map(\.incarnation).max() ?? 0
        hosts[host].incarnation = last + 1
        let node = Self.identity(
            hosts[host].node.name,
            host: stateOwner,
            incarnation: hosts[host].incarnation,
            isSealed: plan.isSealed
        )
        hosts[host].node = node
        hosts[host].member.id = node
        hosts[host].outlived = (nil, [])
        let record = Record(node: node, origin: .join)
        hosts[host].drive = Drive(record)
        hosts[host].record = record
        hosts[host].stored = record.id
        hosts[host].hasDamagedCopy = false
        hosts[host].hasFailed = false
        hosts[host].page = Page(boot: hosts[host].boot)
        hosts[host].isRetired = false
        return record
    }

    var hasLostDisks: Bool { hosts.contains { $0.incarnation > 0 } }
}
