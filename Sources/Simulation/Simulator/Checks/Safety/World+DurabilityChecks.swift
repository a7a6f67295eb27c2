// SPDX-License-Identifier: Apache-2.0

import Election
import Paxos
import RecordFormat

extension World {
    /// No record forgets a ballot that its owner has promised.
    /// R4, sync before reply.
    func promisesSurvive(_ record: Record) {
        let word = history.word(of: record.node)
        if record.promised < word {
            violate(
                "promisesSurvive",
                "\(record.node) promised \(word) and remembers \(record.promised)"
            )
        }
    }

    /// A start finds everything that the host relied on.
    func memoryIsKept(_ host: Int, _ record: Record) {
        if record.id < hosts[host].stored {
            violate(
                "memoryIsKept",
                "\(hosts[host].node) had \(hosts[host].stored) on disk and finds \(record.id)"
            )
        }
    }

    /// Damage and failed syncs destroy a memory, crashes never do.
    func lostMemoryHasACause(_ host: Int, _ lost: StateLoss) {
        if !hosts[host].hasDamagedCopy, !hosts[host].hasFailed {
            violate("lostMemoryHasACause", "\(hosts[host].node): \(lost.reason)")
        }
    }

    /// A host with a failed disk does not vote.
    /// R4, sync before reply.
    private func failedHostsVoteNoMore(_ host: Int, _ message: Message) {
        guard hosts[host].process?.hasHeardOfFailure ?? false else { return }
        switch message.body {
        case .promise, .accepted, .ack, .prepare, .accept, .heartbeat:
            violate("failedHostsVoteNoMore", "\(hosts[host].node) says \(message)")
        default: break
        }
    }

    /// A message leaves only when its content is on disk (R4), and contradicts no earlier promise.
    ///
    /// After a failed sync of the only whole copy, the disk holds nothing. Then the host may still
    /// greet, exchange inventories, reply that a command was not executed, or release its ballots
    /// (R18, release): the next process is a new node (R2, identity), which cannot use them.
    func checkSent(_ host: Int, _ envelope: Envelope) {
        let node = hosts[host].node
        failedHostsVoteNoMore(host, envelope.message)
        toldHostsVoteNoMore(host, envelope.message)
        let own = cluster(named: envelope.message.cluster)
        if own > 0 { histories[own].senders.insert(node) }
        guard let memory = hosts[host].memory else {
            switch envelope.message.body {
            case .hello, .inventory, .inventoryAck: if hosts[host].hasFailed { return }
            default: break
            }
            if hosts[host].process?.hasHeardOfFailure ?? false, envelope.message.body.givesUp {
                return
            }
            return violate("durableThenSent", "\(node) has no record, and says \(envelope.message)")
        }
        switch envelope.message.body {
        case .promise(let reply):
            checkPromiseIsDurable(node, reply.promise.ballot, memory.record.promised, "promise")
        case .accepted(let reply):
            let ballot = reply.accepted.ballot
            let slot = reply.accepted.slot
            checkPromiseIsDurable(node, ballot, memory.record.promised, "accepted")
            accepted(node, ballot, slot, reply.decree, in: own)
            let isHeld =
                (memory.record.decided?.slot ?? 0) >= slot
                || (memory.record.accepted.map { $0.value.slot == slot && $0.ballot >= ballot }
                    ?? false)
            if !isHeld {
                violate("durableThenSent", "\(node) says accepted \(ballot) and has not")
            }
        case .ack(let ack) where ack.lease > .zero:
            checkPromiseIsDurable(node, ack.ballot, memory.record.promised, "ack")
            if memory.record.maxLease < ack.lease {
                violate(
                    "durableThenSent",
                    "\(node) grants \(ack.lease) and remembers \(memory.record.maxLease) at most"
                )
            }
        case .prepare(let request):
            if request.prepare.ballot > memory.record.promised {
                violate(
                    "durableThenSent",
                    "\(node) prepares \(request.prepare.ballot), on disk is \(memory.record.promised)"
                )
            }
        case .accept(let request): histories[own].record(request.accept.value)
        case .decided(let decree): chosenNeverChanges(decree, "sent", by: host)
        default: break
        }
        if envelope.message.slot > histories[own].highest {
            violate("chosenNeverChanges", "\(node) shows slot \(envelope.message.slot)")
        }
        announce(envelope.message.slot, in: own)
    }

    private func checkPromiseIsDurable(
        _ node: NodeID,
        _ ballot: Ballot,
        _ remembered: Ballot,
        _ what: String
    ) {
        if remembered < ballot {
            violate(
                "durableThenSent",
                "\(node) says \(what) \(ballot), on disk is \(remembered)"
            )
        }
        if let before = history.recordPromise(node, ballot) {
            violate("promisesSurvive", "\(node) says \(what) \(ballot) after \(before)")
        }
    }
}

extension Message.Body {
    fileprivate var givesUp: Bool {
        switch self {
        case .release: true
        case .answer(let answer):
            if case .done = answer.outcome { false } else { true }
        default: false
        }
    }
}
