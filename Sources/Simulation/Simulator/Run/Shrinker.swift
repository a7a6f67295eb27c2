// SPDX-License-Identifier: Apache-2.0

/// Finds the few faults that make a world fail, by delta debugging (Zeller and Hildebrandt 2002).
/// It also tries fewer hosts and less time. A smaller world is kept only if it breaks the same
/// property.
package struct Shrinker {
    package struct Failure: Hashable, Sendable {
        package var property: String
        package var faults: [InjectedFault]
        /// Whether the property broke after the last fault.
        package var isLate: Bool

        package init(property: String, faults: [InjectedFault], isLate: Bool) {
            self.property = property
            self.faults = faults
            self.isLate = isLate
        }
    }

    package private(set) var tries = 0
    private let limit: Int
    private let play: (Plan) -> Failure?
    private var best = Plan(seed: 0)
    private var failure = Failure(property: "", faults: [], isLate: false)

    package init(limit: Int = 2000, play: @escaping (Plan) -> Failure? = Shrinker.run) {
        self.limit = limit
        self.play = play
    }

    package static func run(_ plan: Plan) -> Failure? {
        let run = Run(plan)
        return run.violation.map {
            Failure(
                property: $0.property,
                faults: run.faults,
                isLate: $0.moment >= run.plan.safety
            )
        }
    }

    /// Returns nil if the first world passes.
    package mutating func shrink(_ first: Plan) -> (plan: Plan, failure: Failure)? {
        tries = 1
        guard let seen = play(first) else { return nil }
        best = first.reduced(only: Selection(seen.faults))
        failure = seen
        var before: String
        repeat {
            before = best.command
            leaveOutKinds()
            leaveOutHosts()
            leaveOutSome()
            shorten()
        } while best.command != before && tries < limit
        return (best, failure)
    }

    private mutating func keepIfFailing(_ plan: Plan) -> Bool {
        guard tries < limit else { return false }
        tries += 1
        guard let seen = play(plan), seen.property == failure.property else { return false }
        // Faults that did not happen are not needed.
        best = plan.reduced(only: Selection(seen.faults))
        failure = seen
        return true
    }

    private mutating func leaveOutKinds() {
        for fault in Fault.allCases {
            let rest = failure.faults.filter { $0.fault != fault }
            if rest.count < failure.faults.count {
                _ = keepIfFailing(best.reduced(only: Selection(rest)))
            }
        }
    }

    private mutating func leaveOutHosts() {
        for nodes in 1..<max(best.founders, 2) where nodes < best.founders {
            if keepIfFailing(best.reduced(nodes: nodes)) { return }
        }
    }

    /// The last faults are tried first, because they matter least.
    private mutating func leaveOutSome() {
        var part = max(failure.faults.count / 2, 1)
        while !failure.faults.isEmpty {
            var end = failure.faults.count
            while end > 0 {
                let start = max(end - part, 0)
                var rest = failure.faults
                rest.removeSubrange(start..<end)
                // The list is shorter after a success.
                let isTaken = keepIfFailing(best.reduced(only: Selection(rest)))
                end = isTaken ? min(start, failure.faults.count) : start
            }
            if part == 1 { return }
            part = max(part / 2, 1)
        }
    }

    private mutating func shorten() {
        while failure.isLate {
            let milliseconds = Int(best.safety / 1_000_000)
            guard milliseconds > 1, keepIfFailing(best.reduced(safety: milliseconds / 2)) else {
                return
            }
        }
    }
}
