// SPDX-License-Identifier: Apache-2.0

import Election
import Paxos

@testable import Explorer

// Acceptors, proposers and replicas that each break one rule.

/// Forgets what it has accepted.
struct Forgetful: AcceptorProtocol {
    private var real = Acceptor<ProposedValue>()

    var slot: Slot { real.slot }
    var promised: Ballot { real.promised }
    var accepted: Proposal<ProposedValue>? { nil }

    mutating func receive(_ prepare: Prepare) -> Acceptor<ProposedValue>.PrepareAnswer {
        real.receive(prepare)
    }

    mutating func receive(_ accept: Accept<ProposedValue>) -> Acceptor<ProposedValue>.AcceptAnswer {
        let answer = real.receive(accept)
        real = Acceptor(slot: real.slot, promised: real.promised)
        return answer
    }

    mutating func open(_ slot: Slot) { real.open(slot) }
}

/// Promises and accepts lower ballots as well.
struct Faithless: AcceptorProtocol {
    private var real = Acceptor<ProposedValue>()

    var slot: Slot { real.slot }
    var promised: Ballot { real.promised }
    var accepted: Proposal<ProposedValue>? { real.accepted }

    mutating func receive(_ prepare: Prepare) -> Acceptor<ProposedValue>.PrepareAnswer {
        if prepare.ballot < promised { real = Acceptor(slot: slot) }
        return real.receive(prepare)
    }

    mutating func receive(_ accept: Accept<ProposedValue>) -> Acceptor<ProposedValue>.AcceptAnswer {
        real.receive(accept)
    }

    mutating func open(_ slot: Slot) { real.open(slot) }
}

/// Ignores the values in promises.
struct Headstrong: ProposerProtocol {
    private var real: Proposer<ProposedValue>

    init(ballot: Ballot) { real = Proposer(ballot: ballot) }

    var ballot: Ballot { real.ballot }
    var proposed: Accept<ProposedValue>? { real.proposed }

    mutating func receive(_ promise: Promise<ProposedValue>, from node: NodeID) {
        let deaf = Promise<ProposedValue>(ballot: promise.ballot, slot: promise.slot, accepted: nil)
        real.receive(deaf, from: node)
    }

    func isPrepared(for slot: Slot, by quorum: Quorum) -> Bool {
        real.isPrepared(for: slot, by: quorum)
    }
    func hasPromise(of node: NodeID, for slot: Slot) -> Bool {
        real.hasPromise(of: node, for: slot)
    }
    mutating func propose(_ own: ProposedValue, for slot: Slot, quorum: Quorum) -> Accept<
        ProposedValue
    > {
        real.propose(own, for: slot, quorum: quorum)
    }
    mutating func receive(_ accepted: Accepted, from node: NodeID) {
        real.receive(accepted, from: node)
    }
    func chosen(by quorum: Quorum) -> ProposedValue? { real.chosen(by: quorum) }
}

/// A change of what the replica receives or sends.
protocol Flaw: Hashable, Sendable {
    static func hears(_ input: Input) -> Input
    static func says(_ effects: Effects) -> Effects
}

extension Flaw {
    static func hears(_ input: Input) -> Input { input }
    static func says(_ effects: Effects) -> Effects { effects }
}

struct Flawed<F: Flaw>: ReplicaProtocol {
    private var real: RealReplica

    init(seed: UInt64) { real = RealReplica(seed: seed) }

    var deadline: Instant? { real.deadline }
    func answer(at now: Instant) -> Answer { real.answer(at: now) }
    mutating func forgetIncidentals(at now: Instant) { real.forgetIncidentals(at: now) }
    mutating func step(_ input: Input, at now: Instant) -> Effects {
        F.says(real.step(F.hears(input), at: now))
    }
}

/// Grants a lease right after its start (breaks R7).
enum NoHoldOff: Flaw {
    static func hears(_ input: Input) -> Input {
        guard case .started(var recovered) = input else { return input }
        recovered.record.maxLease = .zero
        return .started(recovered)
    }
}

/// Grants half of the time that it reports (breaks R15).
enum HalfGrant: Flaw {
    static func hears(_ input: Input) -> Input {
        guard case .received(var message, let node, let session) = input,
            case .heartbeat(var heartbeat) = message.body
        else { return input }
        heartbeat.lease = heartbeat.lease / 2
        message.body = .heartbeat(heartbeat)
        return .received(message, from: node, session: session)
    }

    static func says(_ effects: Effects) -> Effects {
        var effects = effects
        for index in effects.records.indices {
            effects.records[index].maxLease = effects.records[index].maxLease * 2
        }
        for index in effects.messages.indices {
            guard case .ack(var ack) = effects.messages[index].message.body else { continue }
            ack.lease = ack.lease * 2
            effects.messages[index].message.body = .ack(ack)
        }
        return effects
    }
}

/// Starts without its promise (breaks R4).
enum LostPromise: Flaw {
    static func hears(_ input: Input) -> Input {
        guard case .started(var recovered) = input else { return input }
        recovered.record.promised = .zero
        recovered.record.accepted = nil
        return .started(recovered)
    }
}

/// Regards a record as stored before it is synced, so it sends too early (breaks R4).
struct Hasty: ReplicaProtocol {
    private var real: RealReplica
    init(seed: UInt64) { real = RealReplica(seed: seed) }
    var deadline: Instant? { real.deadline }
    func answer(at now: Instant) -> Answer { real.answer(at: now) }
    mutating func forgetIncidentals(at now: Instant) { real.forgetIncidentals(at: now) }
    mutating func step(_ input: Input, at now: Instant) -> Effects {
        if case .stored = input { return Effects() }
        var effects = real.step(input, at: now)
        var written = 0
        while written < effects.records.count {
            let next = real.step(.stored(effects.records[written].id), at: now)
            effects.records += next.records
            effects.messages += next.messages
            effects.events += next.events
            written += 1
        }
        return effects
    }
}

/// Breaks no rule, and reports each new epoch as an error. This shows that the search gets that
/// far.
enum Herald: Flaw {
    static func says(_ effects: Effects) -> Effects {
        var effects = effects
        for event in effects.events {
            guard case .leads(let epoch) = event, epoch > 1 else { continue }
            effects.events.append(.contradiction(.nobody, "epoch \(epoch) is led"))
        }
        return effects
    }
}
