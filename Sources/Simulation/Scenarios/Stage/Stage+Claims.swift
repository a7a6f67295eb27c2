// SPDX-License-Identifier: Apache-2.0

// The claims of a scenario: sentences about what has happened, each with the condition that proves it.

extension Stage {
    /// Records a claim, and whether it holds at this moment.
    func claim(_ summary: String, _ holds: Bool) {
        claims.append(Claim(summary: summary, holds: holds))
    }

    /// Lets time pass until the claim holds, but for at most a minute.
    func claim(_ summary: String, soon condition: @autoclosure () -> Bool) {
        claim(summary, run(until: condition()))
    }

    /// Ends the act with the two claims of safety that every act on a `Stage` makes.
    func finishAct(_ title: String? = nil) -> Act {
        claim(
            "at no moment did two hosts lead, and no epoch had two leaders",
            !violations.contains(.twoLeaders)
        )
        claim("no slot has two decrees", !violations.contains(.twoDecrees))
        diagram.states = hostStates
        return Act(title: title, diagram: diagram, claims: claims)
    }
}
