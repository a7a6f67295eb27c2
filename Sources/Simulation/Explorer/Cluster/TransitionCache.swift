// SPDX-License-Identifier: Apache-2.0

/// Makes a search fast by computing only once what an input does to a participant in a given state. Three
/// hosts with a thousand states each make a billion worlds, but the real code has to run for only three
/// thousand states. The cache also gives a number to each state of a participant, and to each fact.
///
/// All worlds of one search share a cache. Numbers are given out in the order of the search, so they are
/// the same in each run.
final class TransitionCache<Host: Participant> {
    typealias StateID = UInt32
    typealias FactID = UInt32
    typealias TransitionID = UInt32

    /// The result of one input.
    struct Transition {
        let state: StateID
        let facts: [FactID]
        let violation: Violation?
    }

    /// A local event that can happen in some state, and where it leads.
    struct EventOption {
        let event: Host.LocalEvent
        let cost: Budget
        let transition: TransitionID
    }

    /// No world may have more ticks, because `leaseTicks` has only one bit for each.
    private static var tickCountMax: Int { 32 }

    // Indexed by `StateID`.
    private var participants: [Host] = []
    /// A bit for each tick, which says whether the participant holds a lease then.
    private var leaseTicks: [UInt32] = []

    // Indexed by `FactID`.
    private var facts: [Host.Fact] = []
    private var recipients: [Int?] = []
    private var isRelevantToProperties: [Bool] = []

    // Indexed by `TransitionID`.
    private var transitions: [Transition] = []

    private var stateIDs: [Host: StateID] = [:]
    private var factIDs: [Host.Fact: FactID] = [:]
    /// The known results of deliveries. A key has the message in its upper half, and the recipient's
    /// `key(for:at:)` in its lower half.
    private var deliveries: [UInt64: TransitionID] = [:]
    /// The known local events, by `key(for:at:)`.
    private var eventOptions: [UInt32: [EventOption]] = [:]
    /// Finds a violation in the facts that affect the properties.
    private let check: ([Host.Fact]) -> Violation?

    init(check: @escaping ([Host.Fact]) -> Violation?) { self.check = check }

    // States.

    func id(of participant: Host) -> StateID {
        if let id = stateIDs[participant] { return id }
        let id = StateID(participants.count)
        let ticks = (0..<Self.tickCountMax).filter(participant.holdsLease)
        participants.append(participant)
        leaseTicks.append(ticks.reduce(0) { bits, tick in bits | 1 << tick })
        stateIDs[participant] = id
        return id
    }

    func participant(_ id: StateID) -> Host { participants[Int(id)] }

    func holdsLease(_ id: StateID, at tick: Int) -> Bool { leaseTicks[Int(id)] & (1 << tick) != 0 }

    // Facts.

    func id(of fact: Host.Fact) -> FactID {
        if let id = factIDs[fact] { return id }
        let id = FactID(facts.count)
        facts.append(fact)
        recipients.append(Host.recipient(of: fact))
        isRelevantToProperties.append(Host.affectsProperties(fact))
        factIDs[fact] = id
        return id
    }

    func fact(_ id: FactID) -> Host.Fact { facts[Int(id)] }

    func recipient(of id: FactID) -> Int? { recipients[Int(id)] }

    func affectsProperties(_ id: FactID) -> Bool { isRelevantToProperties[Int(id)] }

    func checkProperties(of ids: [FactID]) -> Violation? {
        check(ids.filter(affectsProperties).map(fact))
    }

    // Transitions.

    func transition(_ id: TransitionID) -> Transition { transitions[Int(id)] }

    func deliver(_ message: FactID, to state: StateID, at tick: Int) -> TransitionID {
        let key = UInt64(message) << UInt32.bitWidth | UInt64(Self.key(for: state, at: tick))
        if let id = deliveries[key] { return id }
        let id = computeTransition(from: state, on: .message(fact(message)), at: tick)
        deliveries[key] = id
        return id
    }

    func localEvents(of state: StateID, at tick: Int) -> [EventOption] {
        let key = Self.key(for: state, at: tick)
        if let options = eventOptions[key] { return options }
        let options = participant(state).possibleEvents(at: tick).map { event in
            let transition = computeTransition(from: state, on: .event(event), at: tick)
            return EventOption(event: event, cost: Host.cost(of: event), transition: transition)
        }
        eventOptions[key] = options
        return options
    }

    /// Combines a state and a tick into one number, which is much quicker to hash than a pair. The
    /// multiplication traps if there are too many states.
    private static func key(for state: StateID, at tick: Int) -> UInt32 {
        precondition(tick < tickCountMax, "a world has reached tick \(tick)")
        return state * UInt32(tickCountMax) + UInt32(tick)
    }

    private func computeTransition(
        from state: StateID,
        on input: ParticipantInput<Host>,
        at tick: Int
    ) -> TransitionID {
        var participant = participant(state)
        let reaction = participant.handle(input, at: tick)
        let transition = Transition(
            state: id(of: participant),
            facts: reaction.facts.map { id(of: $0) },
            violation: reaction.violation
        )
        transitions.append(transition)
        return TransitionID(transitions.count - 1)
    }
}
