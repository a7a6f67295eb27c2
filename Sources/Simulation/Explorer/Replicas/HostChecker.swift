// SPDX-License-Identifier: Apache-2.0

import Election
import Paxos

/// The properties that a replica can break on its own. Each function returns the violation, if any.
struct HostChecker: Hashable {
    /// The highest ballot of all promises, acceptances and grants so far. A crash does not change it.
    private var highestPromise = Ballot.zero

    /// Checks that whatever a message promises is on disk (R4, sync before reply), and contradicts no
    /// earlier message.
    mutating func check(sent message: Message, disk: Record) -> Violation? {
        switch message.body {
        case .promise(let reply): return checkPromise(of: reply.promise.ballot, disk: disk)
        case .accepted(let reply): return checkPromise(of: reply.accepted.ballot, disk: disk)
        case .ack(let ack) where ack.lease > .zero:
            if let violation = checkPromise(of: ack.ballot, disk: disk) { return violation }
            guard ack.lease > disk.maxLease else { return nil }
            return Violation(
                .durableThenSent,
                "\(disk.node) grants \(ack.lease) and remembers \(disk.maxLease) at most"
            )
        default: return nil
        }
    }

    private mutating func checkPromise(of ballot: Ballot, disk: Record) -> Violation? {
        guard ballot >= highestPromise else {
            return Violation(
                .promisesSurvive,
                "\(disk.node) sends a message under \(ballot) after \(highestPromise)"
            )
        }
        highestPromise = ballot
        guard ballot > disk.promised else { return nil }
        return Violation(
            .durableThenSent,
            "\(disk.node) sends a message under \(ballot), on disk is \(disk.promised)"
        )
    }

    /// Checks that a new record forgets no promise.
    static func check(_ record: Record, replacing disk: Record) -> Violation? {
        guard record.promised < disk.promised else { return nil }
        return Violation(
            .promisesSurvive,
            "\(record.node) forgets \(disk.promised) for \(record.promised)"
        )
    }

    /// Checks that a lease page shows only what is on disk (R5b, learned decrees), never returns to an
    /// older decree, and claims the lease only for the decree's leader.
    static func check(page: Answer, after previous: Answer, disk: Record) -> Violation? {
        guard let decree = page.decree else { return nil }
        let storedSlot = disk.decided?.slot ?? 0
        if storedSlot < decree.slot {
            return Violation(
                .publishedNeverExceedsDecided,
                "\(disk.node) publishes slot \(decree.slot), on disk is \(storedSlot)"
            )
        }
        if let old = previous.decree, old.slot > decree.slot || old.epoch > decree.epoch {
            return Violation(
                .epochsNeverGoBack,
                "\(disk.node) published slot \(old.slot) epoch \(old.epoch), then slot "
                    + "\(decree.slot) epoch \(decree.epoch)"
            )
        }
        if page.standing == .leader, decree.leader != disk.node {
            return Violation(
                .oneLeaderPerEpoch,
                "\(disk.node) says that it leads epoch \(decree.epoch) of \(decree.leader)"
            )
        }
        return nil
    }

    /// These worlds have no copied disks and no other clusters, so no host may warn of them.
    static func check(_ event: Event, of node: NodeID) -> Violation? {
        switch event {
        case .contradiction, .chosenTwice, .olderImage, .olderImageOf, .copied, .otherCluster,
            .listsDiffer, .superseded, .foundedBefore, .notBlank:
            Violation(.noFalseAlarm, "\(node): \(event)")
        default: nil
        }
    }
}
