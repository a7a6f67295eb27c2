// SPDX-License-Identifier: Apache-2.0

/// One host of a `ClusterWorld`: a proposer, an acceptor or a whole replica, with its disk.
///
/// Its reaction to an input must depend only on its own value and on the time, because
/// `TransitionCache` computes each reaction only once. Time is counted in ticks.
protocol Participant: Hashable, Sendable {
    /// Something that has happened and stays true: that a message was sent, or for example that a vote
    /// has reached a disk. Like the history variables of a TLA+ model, facts only accumulate.
    associatedtype Fact: Hashable & Sendable
    /// An event on the host that is not the arrival of a message, for example a crash.
    associatedtype LocalEvent: Hashable & Sendable

    /// The local events that can happen in this state.
    func possibleEvents(at tick: Int) -> [LocalEvent]

    /// Takes one step, and returns its consequences for the rest of the world.
    mutating func handle(_ input: ParticipantInput<Self>, at tick: Int) -> Reaction<Fact>

    /// Whether the participant's lease page says that it leads.
    func holdsLease(at tick: Int) -> Bool

    /// How much of the world's budget an event uses up.
    static func cost(of event: LocalEvent) -> Budget

    /// The index of the participant that may receive this fact; nil if it is not a message.
    static func recipient(of fact: Fact) -> Int?

    /// Whether the world's properties depend on this fact.
    static func affectsProperties(_ fact: Fact) -> Bool

    // The lines of a counterexample.
    static func describe(_ fact: Fact) -> String
    func describe(_ event: LocalEvent) -> String
}

/// The cause of a participant's step.
enum ParticipantInput<Host: Participant> {
    case message(Host.Fact)
    case event(Host.LocalEvent)
}

/// What a participant does in one step, beside changing its own state.
struct Reaction<Fact> {
    /// The messages that it sends, and other new facts. A fact that is already known changes nothing.
    var facts: [Fact] = []
    /// Lines that describe these consequences in a counterexample.
    var notes: [String] = []
    /// A property that the participant has broken on its own.
    var violation: Violation?
}
