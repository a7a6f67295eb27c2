// SPDX-License-Identifier: Apache-2.0

// The conclusions of a scenario: sentences about what has happened, each with the condition that proves it.

extension Stage {
    /// Records a conclusion, and whether it holds at this moment.
    func conclude(_ summary: String, _ holds: Bool) {
        conclusions.append(Conclusion(summary: summary, holds: holds))
    }

    /// Lets time pass until the conclusion holds, but for at most a minute.
    func conclude(_ summary: String, soon condition: @autoclosure () -> Bool) {
        conclude(summary, run(until: condition()))
    }

    /// Ends the act with the two conclusions of safety that every act on a `Stage` makes.
    func finishAct(_ title: String? = nil) -> Act {
        conclude(
            "at no moment did two hosts lead, and no epoch had two leaders",
            !violations.contains(.twoLeaders)
        )
        conclude("no slot has two decrees", !violations.contains(.twoDecrees))
        diagram.states = hostStates
        return Act(title: title, diagram: diagram, conclusions: conclusions)
    }
}
