// SPDX-License-Identifier: Apache-2.0

import Paxos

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
