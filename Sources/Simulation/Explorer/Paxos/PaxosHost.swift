// SPDX-License-Identifier: Apache-2.0

import Paxos

/// A participant of a `PaxosWorld`, which plays one of the two roles.
enum PaxosHost<AcceptorRole: AcceptorProtocol, ProposerRole: ProposerProtocol>: Participant {
    case proposer(ProposerHost<ProposerRole>)
    case acceptor(AcceptorHost<AcceptorRole>)

    enum LocalEvent: Hashable {
        /// A proposer takes its next ballot.
        case newBallot
        /// An acceptor's state reaches its disk.
        case sync
        /// An acceptor dies, and starts again from its disk.
        case crash
    }

    func possibleEvents(at tick: Int) -> [LocalEvent] {
        switch self {
        case .proposer(let host): host.ballotsLeft > 0 ? [.newBallot] : []
        // An acceptor whose state is all on disk would be the same after a crash.
        case .acceptor(let host): host.isSynced ? [] : [.sync, .crash]
        }
    }

    /// Passes the input on to the role, which never gets the local events of the other role.
    mutating func handle(_ input: ParticipantInput<Self>, at tick: Int) -> Reaction<PaxosFact> {
        var reaction = Reaction<PaxosFact>()
        switch self {
        case .proposer(var host):
            switch input {
            case .message(.sent(let message, let sender, _)):
                host.receive(message, from: sender, &reaction)
            case .event(.newBallot): host.takeNewBallot(&reaction)
            default: break
            }
            self = .proposer(host)
        case .acceptor(var host):
            switch input {
            case .message(.sent(let message, let sender, _)):
                host.receive(message, from: sender, &reaction)
            case .event(.sync): host.sync(&reaction)
            case .event(.crash): host.crash()
            default: break
            }
            self = .acceptor(host)
        }
        return reaction
    }

    /// Plain Paxos has no leases.
    func holdsLease(at tick: Int) -> Bool { false }

    static func cost(of event: LocalEvent) -> Budget {
        event == .crash ? Budget(crashes: 1) : Budget()
    }

    static func recipient(of fact: PaxosFact) -> Int? {
        if case .sent(_, _, let recipient) = fact { recipient } else { nil }
    }

    static func affectsProperties(_ fact: PaxosFact) -> Bool {
        switch fact {
        case .sent(.accept, _, _), .hasAccepted, .hasLearned: true
        case .sent: false
        }
    }

    static func describe(_ fact: PaxosFact) -> String { fact.description }

    func describe(_ event: LocalEvent) -> String {
        switch event {
        case .newBallot: "\(name) takes a ballot"
        case .sync: "\(name) has it on disk"
        case .crash: "\(name) dies and starts again"
        }
    }

    private var name: String {
        switch self {
        case .proposer(let host): host.name
        case .acceptor(let host): host.name
        }
    }
}
