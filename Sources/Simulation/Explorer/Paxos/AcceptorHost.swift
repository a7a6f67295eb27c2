// SPDX-License-Identifier: Apache-2.0

import Paxos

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
