// SPDX-License-Identifier: Apache-2.0

import Election
import Paxos
import RecordFormat

// Whatever a host has promised or accepted in a message must already be on its disk, and must stay
// there (R4, sync before reply).

extension World {
    /// No record forgets a ballot that its owner has promised.
    func promisesSurvive(in record: Record) {
        guard let promised = history.promisedBallots[record.node], record.promised < promised else {
            return
        }
        violate(
            .promisesSurvive,
            "\(record.node) promised \(promised) and remembers \(record.promised)"
        )
    }

    /// A starting daemon finds everything that its predecessors have relied on.
    func memoryIsKept(on host: Int, finding record: Record) {
        let synced = hosts[host].syncedRecordID
        guard record.id < synced else { return }
        violate(.memoryIsKept, "\(hosts[host].node) had \(synced) on disk and finds \(record.id)")
    }

    /// Only damage and failed syncs destroy a record; crashes never do.
    func lostMemoryHasACause(on host: Int, _ loss: StateLoss) {
        guard !hosts[host].hasDamagedRecordCopy, !hosts[host].hasFailedSync else { return }
        violate(.lostMemoryHasACause, "\(hosts[host].node): \(loss.reason)")
    }

    /// A host that knows of a failed sync does not vote.
    func failedHostsVoteNoMore(_ host: Int, sending message: Message) {
        guard hosts[host].process?.knowsOfFailedSync == true, message.body.takesPartInVoting else {
            return
        }
        violate(.failedHostsVoteNoMore, "\(hosts[host].node) says \(message)")
    }

    /// A message leaves only when its content is on disk, and contradicts no earlier promise. The
    /// promise or vote that it carries is added to the history.
    func durableThenSent(_ message: Message, by host: Int, stored: RecordBox, in cluster: Int) {
        let node = hosts[host].node
        switch message.body {
        case .prepare(let request):
            let ballot = request.prepare.ballot
            guard ballot > stored.record.promised else { return }
            violate(
                .durableThenSent,
                "\(node) prepares \(ballot), on disk is \(stored.record.promised)"
            )
        case .promise(let reply): checkPromise(reply.promise.ballot, in: .promise, of: node, stored)
        case .accepted(let reply):
            let ballot = reply.accepted.ballot
            let slot = reply.accepted.slot
            checkPromise(ballot, in: .accepted, of: node, stored)
            recordVote(of: node, for: reply.decree, slot: slot, ballot: ballot, in: cluster)
            guard !stored.record.coversVote(in: slot, under: ballot) else { return }
            violate(.durableThenSent, "\(node) says accepted \(ballot) and has not")
        case .ack(let ack) where ack.lease > .zero:
            checkPromise(ack.ballot, in: .ack, of: node, stored)
            // After a crash, the voter holds off only for the longest lease in its record.
            let remembered = stored.record.maxLease
            guard remembered < ack.lease else { return }
            violate(
                .durableThenSent,
                "\(node) grants \(ack.lease) and remembers \(remembered) at most"
            )
        default: break
        }
    }

    /// Checks and records the promise that a message makes. An acceptance and a grant also promise
    /// their ballot.
    private func checkPromise(
        _ ballot: Ballot,
        in kind: CriticalMessageKind,
        of node: NodeID,
        _ stored: RecordBox
    ) {
        if stored.record.promised < ballot {
            violate(
                .durableThenSent,
                "\(node) says \(kind) \(ballot), on disk is \(stored.record.promised)"
            )
        }
        if let earlier = history.promisedBallots[node], earlier > ballot {
            violate(.promisesSurvive, "\(node) says \(kind) \(ballot) after \(earlier)")
        } else {
            history.promisedBallots[node] = ballot
        }
    }

    /// Checks a message of a host whose disk holds nothing, which happens after a failed sync of
    /// the record's only intact copy.
    ///
    /// The host may still greet, exchange inventories, and reply that a command was not carried
    /// out. It may also release its ballots (R18, release), because its next process is a new node
    /// (R2, identity) that cannot use them. Until it learns of the failure, it may also ask to join,
    /// which is the same as losing the disk just after that request.
    func checkSentWithoutRecord(_ message: Message, by host: Int) {
        let knowsOfFailure = hosts[host].process?.knowsOfFailedSync == true
        let isAllowed: Bool =
            switch message.body {
            case .hello, .inventory, .inventoryAck: hosts[host].hasFailedSync
            case .join: hosts[host].hasFailedSync && !knowsOfFailure
            case .release: knowsOfFailure
            case .answer(let answer):
                if case .done = answer.outcome { false } else { knowsOfFailure }
            default: false
            }
        if !isAllowed {
            violate(.durableThenSent, "\(hosts[host].node) has no record, and says \(message)")
        }
    }
}

extension Record {
    /// Whether the record holds this vote, a later one in the same slot, or the slot's decision.
    fileprivate func coversVote(in slot: Slot, under ballot: Ballot) -> Bool {
        if let decided, decided.slot >= slot { return true }
        guard let accepted else { return false }
        return accepted.value.slot == slot && accepted.ballot >= ballot
    }
}
