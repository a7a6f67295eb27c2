// SPDX-License-Identifier: Apache-2.0

import Paxos

/// The value that a proposer wants for a slot.
struct ProposedValue: Chained, CustomStringConvertible {
    let slot: Slot
    let by: Int

    var description: String { "p\(by + 1)'s value for slot \(slot)" }
}

/// An acceptor: the real one or, in a test, a broken one.
protocol Accepting: Hashable, Sendable {
    init()
    var slot: Slot { get }
    var promised: Ballot { get }
    var accepted: Proposal<ProposedValue>? { get }
    mutating func receive(_ prepare: Prepare) -> Acceptor<ProposedValue>.PrepareAnswer
    mutating func receive(_ accept: Accept<ProposedValue>) -> Acceptor<ProposedValue>.AcceptAnswer
    mutating func open(_ slot: Slot)
}

extension Acceptor<ProposedValue>: Accepting {
    init() { self.init(slot: 1) }
}

protocol Proposing: Hashable, Sendable {
    init(ballot: Ballot)
    var ballot: Ballot { get }
    var proposed: Accept<ProposedValue>? { get }
    mutating func receive(_ promise: Promise<ProposedValue>, from node: NodeID)
    func isPrepared(for slot: Slot, by quorum: Quorum) -> Bool
    func hasPromise(of node: NodeID, for slot: Slot) -> Bool
    mutating func propose(_ own: ProposedValue, for slot: Slot, quorum: Quorum) -> Accept<
        ProposedValue
    >
    mutating func receive(_ accepted: Accepted, from node: NodeID)
    func chosen(by quorum: Quorum) -> ProposedValue?
}

extension Proposer<ProposedValue>: Proposing {}

/// Messages, and marks of what has happened.
enum PaxosLetter: Hashable {
    case prepare(Prepare, from: Int, to: Int)
    case promise(Promise<ProposedValue>, from: Int, to: Int)
    case accept(Accept<ProposedValue>, from: Int, to: Int)
    case accepted(Accepted, from: Int, to: Int)
    case decided(ProposedValue, from: Int, to: Int)
    /// A mark: the acceptor has this on disk.
    case hasAccepted(Proposal<ProposedValue>, by: Int)
    /// A mark: the proposer knows that this is chosen.
    case hasChosen(ProposedValue, by: Int)
}

/// The nodes `p1 p2 a1 a2 a3`.
enum PaxosNodes {
    static let proposers = 2
    static let acceptors = 3

    static func node(_ index: Int) -> NodeID {
        NodeID(name: name(index), key: PublicKey(words: (UInt64(index) + 1, 0, 0, 0)))
    }

    static func name(_ index: Int) -> String {
        index < proposers ? "p\(index + 1)" : "a\(index - proposers + 1)"
    }

    static let nodes = (0..<proposers + acceptors).map(node)
    static let quorum = Quorum(of: Array(nodes[proposers...]))
}

enum PaxosHost<A: Accepting, P: Proposing>: Participant {
    case proposer(ProposerHost<P>)
    case acceptor(AcceptorHost<A>)

    /// Events other than messages.
    enum Cue: Hashable {
        /// A proposer takes its next ballot.
        case stand
        case store
        case crash
    }

    func cues(at tick: Int) -> [Cue] {
        switch self {
        case .proposer(let host): host.attemptsLeft > 0 ? [.stand] : []
        case .acceptor(let host): host.isClean ? [] : [.store, .crash]
        }
    }

    static func cost(of cue: Cue) -> Budget { Budget(crashes: cue == .crash ? 1 : 0) }

    func claims(at tick: Int) -> Bool { false }

    mutating func handle(
        _ input: HostInput<Self>,
        at tick: Int
    ) -> Outcome<PaxosLetter> {
        var outcome = Outcome<PaxosLetter>()
        switch self {
        case .proposer(var host):
            switch input {
            case .letter(let letter): host.hear(letter, &outcome)
            case .cue: host.stand(&outcome)
            }
            self = .proposer(host)
        case .acceptor(var host):
            switch input {
            case .letter(let letter): host.hear(letter, &outcome)
            case .cue(.store): host.store(&outcome)
            case .cue: host.crash()
            }
            self = .acceptor(host)
        }
        return outcome
    }
}

/// An acceptor with its disk. Its replies wait until the disk has what they rest on (R4, sync
/// before reply).
struct AcceptorHost<A: Accepting>: Hashable, Sendable {
    let number: Int
    private var memory = A()
    private var disk = A()
    private var waiting: [PaxosLetter] = []
    /// The highest ballot of all replies. A crash does not change it.
    private var word = Ballot.zero
    /// Whether each sync is a step of its own.
    let syncsLater: Bool

    init(number: Int, syncsLater: Bool) {
        self.number = number
        self.syncsLater = syncsLater
    }

    var isClean: Bool { memory == disk && waiting.isEmpty }

    mutating func hear(_ letter: PaxosLetter, _ outcome: inout Outcome<PaxosLetter>) {
        let answer: PaxosLetter
        switch letter {
        case .prepare(let prepare, let from, _):
            guard case .promise(let promise) = memory.receive(prepare) else { return }
            answer = .promise(promise, from: number, to: from)
        case .accept(let accept, let from, _):
            guard case .accepted(let accepted) = memory.receive(accept) else { return }
            answer = .accepted(accepted, from: number, to: from)
            // The write may already hold a later acceptance, so this one gets its own mark.
            let proposal = Proposal(ballot: accept.ballot, value: accept.value)
            let mark = PaxosLetter.hasAccepted(proposal, by: number)
            if !waiting.contains(mark) { waiting.append(mark) }
        case .decided(let value, _, _):
            if value.slot >= memory.slot { memory.open(value.slot + 1) }
            if !syncsLater { store(&outcome) }
            return
        default: return
        }
        // The reply to a duplicate waits for the same write.
        if !waiting.contains(answer) { waiting.append(answer) }
        if !syncsLater || memory == disk { store(&outcome) }
    }

    mutating func store(_ outcome: inout Outcome<PaxosLetter>) {
        if memory.promised < disk.promised {
            outcome.violation = Violation(
                "promisesNeverGoDown",
                "\(PaxosNodes.name(number)) has promised \(disk.promised), now \(memory.promised)"
            )
        }
        disk = memory
        for answer in waiting {
            check(answer, &outcome)
            outcome.letters.append(answer)
        }
        waiting = []
    }

    /// No reply has a lower ballot than an earlier reply.
    private mutating func check(_ answer: PaxosLetter, _ outcome: inout Outcome<PaxosLetter>) {
        let ballot: Ballot
        switch answer {
        case .promise(let promise, _, _): ballot = promise.ballot
        case .accepted(let accepted, _, _): ballot = accepted.ballot
        default: return
        }
        if ballot > disk.promised || ballot < word {
            outcome.violation = Violation(
                "promisesNeverGoDown",
                "\(PaxosNodes.name(number)) answers \(ballot) after \(word), and has promised "
                    + "\(disk.promised)"
            )
        }
        word = max(word, ballot)
    }

    mutating func crash() {
        memory = disk
        waiting = []
    }
}

/// A proposer that keeps its ballot for the next slot (R13, proposing).
struct ProposerHost<P: Proposing>: Hashable, Sendable {
    let number: Int
    private(set) var attemptsLeft: Int
    let slots: Slot
    private var round: UInt64 = 0
    private var proposer: P?
    private var learner = Learner<ProposedValue>()

    init(number: Int, attempts: Int, slots: Slot) {
        self.number = number
        attemptsLeft = attempts
        self.slots = slots
    }

    private var open: Slot { learner.slot + 1 }

    mutating func stand(_ outcome: inout Outcome<PaxosLetter>) {
        attemptsLeft -= 1
        round += 1
        proposer = P(ballot: Ballot(round: round, owner: PaxosNodes.nodes[number]))
        fetchPromises(&outcome)
    }

    private func fetchPromises(_ outcome: inout Outcome<PaxosLetter>) {
        guard let proposer, open <= slots else { return }
        let prepare = Prepare(ballot: proposer.ballot, slot: open)
        for (index, node) in PaxosNodes.nodes.enumerated() where index >= PaxosNodes.proposers {
            guard !proposer.hasPromise(of: node, for: open) else { continue }
            outcome.letters.append(.prepare(prepare, from: number, to: index))
        }
    }

    mutating func hear(_ letter: PaxosLetter, _ outcome: inout Outcome<PaxosLetter>) {
        switch letter {
        case .promise(let promise, let from, _):
            proposer?.receive(promise, from: PaxosNodes.nodes[from])
        case .accepted(let accepted, let from, _):
            guard let proposed = proposer?.proposed, proposed.slot == open else { return }
            proposer?.receive(accepted, from: PaxosNodes.nodes[from])
            guard let value = proposer?.chosen(by: PaxosNodes.quorum), learner.learn(value) else {
                return
            }
            outcome.told.append("\(PaxosNodes.name(number)) knows: \(value) is chosen")
            outcome.letters.append(.hasChosen(value, by: number))
            for index in PaxosNodes.nodes.indices where index != number && value.slot < slots {
                outcome.letters.append(.decided(value, from: number, to: index))
            }
            fetchPromises(&outcome)
        case .decided(let value, _, _):
            if learner.contradicts(value) {
                outcome.violation = Violation(
                    "oneValueIsChosen",
                    "\(PaxosNodes.name(number)) has decided otherwise than \(value)"
                )
            }
            guard learner.learn(value) else { return }
            fetchPromises(&outcome)
        default: return
        }
        propose(&outcome)
    }

    private mutating func propose(_ outcome: inout Outcome<PaxosLetter>) {
        guard var proposer, open <= slots, proposer.proposed?.slot != open,
            proposer.isPrepared(for: open, by: PaxosNodes.quorum)
        else { return }
        let own = ProposedValue(slot: open, by: number)
        let accept = proposer.propose(own, for: open, quorum: PaxosNodes.quorum)
        self.proposer = proposer
        outcome.told.append(
            "\(PaxosNodes.name(number)) proposes \(accept.value) under \(accept.ballot)"
        )
        for index in PaxosNodes.nodes.indices where index >= PaxosNodes.proposers {
            outcome.letters.append(.accept(accept, from: number, to: index))
        }
    }
}

extension PaxosHost {
    static func recipient(of letter: PaxosLetter) -> Int? {
        switch letter {
        case .prepare(_, _, let to), .promise(_, _, let to), .accept(_, _, let to),
            .accepted(_, _, let to), .decided(_, _, let to):
            to
        case .hasAccepted, .hasChosen: nil
        }
    }

    static func isMark(_ letter: PaxosLetter) -> Bool {
        switch letter {
        case .accept, .hasAccepted, .hasChosen: true
        default: false
        }
    }

    static func text(of letter: PaxosLetter) -> String {
        func way(_ from: Int, _ to: Int) -> String {
            "\(PaxosNodes.name(from)) -> \(PaxosNodes.name(to))  "
        }
        switch letter {
        case .prepare(let prepare, let from, let to):
            return way(from, to) + "prepare \(prepare.ballot) slot=\(prepare.slot)"
        case .promise(let promise, let from, let to):
            let had = promise.accepted.map { " accepted=\($0.ballot) (\($0.value))" } ?? ""
            return way(from, to) + "promise \(promise.ballot) slot=\(promise.slot)" + had
        case .accept(let accept, let from, let to):
            return way(from, to) + "accept \(accept.ballot) \(accept.value)"
        case .accepted(let accepted, let from, let to):
            return way(from, to) + "accepted \(accepted.ballot) slot=\(accepted.slot)"
        case .decided(let value, let from, let to): return way(from, to) + "decided \(value)"
        case .hasAccepted(let proposal, let by):
            return "\(PaxosNodes.name(by)) has accepted \(proposal.ballot) \(proposal.value)"
        case .hasChosen(let value, let by):
            return "\(PaxosNodes.name(by)) knows: \(value) is chosen"
        }
    }

    func text(of cue: Cue) -> String {
        let name =
            switch self {
            case .proposer(let host): PaxosNodes.name(host.number)
            case .acceptor(let host): PaxosNodes.name(host.number)
            }
        return switch cue {
        case .stand: "\(name) takes a ballot"
        case .store: "\(name) has it on disk"
        case .crash: "\(name) dies and starts again"
        }
    }
}
