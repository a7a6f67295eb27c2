// SPDX-License-Identifier: Apache-2.0

/// One state of a few participants, and of a network that keeps every message forever.
///
/// A message may arrive at any time, any number of times, or never, which covers every order, loss and
/// duplication. A state holds only the numbers that its `TransitionCache` has given out, so that it is
/// small and quick to copy.
struct ClusterWorld<Host: Participant>: SearchState {
    private typealias Cache = TransitionCache<Host>

    private enum Step {
        case delivery(Cache.FactID, recipient: Int)
        case event(Host.LocalEvent, host: Int)
        case tick
    }

    /// The state of each participant. Unlike an array, a SIMD vector is copied without an allocation, but
    /// it limits a world to eight participants.
    private var states = SIMD8<Cache.StateID>()
    private let hostCount: Int
    private var tick: Int
    private var budget: Budget
    /// Everything that has happened so far, oldest first.
    private var facts: [Cache.FactID] = []
    /// The sum of the hashes of the facts, which does not depend on their order.
    private var factHash: UInt64 = 0
    /// The transition in which a participant has broken a property on its own.
    private var violatingTransition: Cache.TransitionID?
    /// False if the last step has added no fact that the properties depend on.
    private var needsCheck = true
    private let cache: Cache

    /// - Parameter check: Finds a violation in the facts that affect the properties.
    init(
        _ participants: [Host],
        facts initialFacts: [Host.Fact] = [],
        tick: Int = 0,
        budget: Budget,
        check: @escaping ([Host.Fact]) -> Violation?
    ) {
        cache = Cache(check: check)
        hostCount = participants.count
        self.tick = tick
        self.budget = budget
        for (host, participant) in participants.enumerated() {
            states[host] = cache.id(of: participant)
        }
        for fact in initialFacts { add(cache.id(of: fact)) }
    }

    var fingerprint: UInt64 {
        var hash = mix(factHash)
        for host in 0..<hostCount { hash = mix(hash ^ UInt64(states[host])) }
        let timeAndBudget = UInt64(tick) << UInt32.bitWidth | budget.packed
        return mix(hash ^ timeAndBudget) ^ UInt64(violatingTransition ?? 0)
    }

    var violation: Violation? {
        if let violatingTransition { return cache.transition(violatingTransition).violation }
        let leaseCount = (0..<hostCount).count { cache.holdsLease(states[$0], at: tick) }
        if leaseCount > 1 {
            return Violation(.leasesNeverOverlap, "\(leaseCount) hosts hold a lease at once")
        }
        return needsCheck ? cache.checkProperties(of: facts) : nil
    }

    func forEachSuccessor(_ visit: (ClusterWorld) -> Void) {
        forEachStep { _, successor in visit(successor) }
    }

    func describeStep(_ number: Int) -> [String] {
        var steps: [Step] = []
        forEachStep { step, _ in steps.append(step) }
        switch steps[number] {
        case .delivery(let id, let recipient):
            var participant = cache.participant(states[recipient])
            let message = cache.fact(id)
            return [Host.describe(message)] + participant.handle(.message(message), at: tick).notes
        case .event(let event, let host):
            var participant = cache.participant(states[host])
            return [participant.describe(event)] + participant.handle(.event(event), at: tick).notes
        case .tick: return ["time passes"]
        }
    }

    /// Visits the steps that change anything: first deliveries, then local events, and last a tick.
    private func forEachStep(_ visit: (Step, ClusterWorld) -> Void) {
        for id in facts {
            guard let recipient = cache.recipient(of: id) else { continue }
            let transition = cache.deliver(id, to: states[recipient], at: tick)
            if let successor = applying(transition, to: recipient, cost: Budget()) {
                visit(.delivery(id, recipient: recipient), successor)
            }
        }
        for host in 0..<hostCount {
            for option in cache.localEvents(of: states[host], at: tick)
            where budget.covers(option.cost) {
                if let successor = applying(option.transition, to: host, cost: option.cost) {
                    visit(.event(option.event, host: host), successor)
                }
            }
        }
        if budget.ticks > 0 {
            var successor = self
            successor.tick += 1
            successor.budget.ticks -= 1
            successor.needsCheck = false
            visit(.tick, successor)
        }
    }

    /// Returns the world after a transition of one participant, or nil if nothing would change.
    private func applying(_ id: Cache.TransitionID, to host: Int, cost: Budget) -> ClusterWorld? {
        let transition = cache.transition(id)
        if changesNothing(transition, of: host) { return nil }
        var successor = self
        successor.needsCheck = false
        successor.states[host] = transition.state
        successor.budget.spend(cost)
        for fact in transition.facts { successor.add(fact) }
        if transition.violation != nil { successor.violatingTransition = id }
        return successor
    }

    private func changesNothing(_ transition: Cache.Transition, of host: Int) -> Bool {
        transition.state == states[host] && transition.violation == nil
            && transition.facts.allSatisfy { facts.contains($0) }
    }

    private mutating func add(_ fact: Cache.FactID) {
        guard !facts.contains(fact) else { return }
        facts.append(fact)
        factHash &+= mix(UInt64(fact))
        if cache.affectsProperties(fact) { needsCheck = true }
    }
}
