// SPDX-License-Identifier: Apache-2.0

import ArgumentParser
import Glibc
import Simulator

/// Runs the seed again and prints the last lines of its trace.
func tail(of plan: Plan) {
    var last: [String] = []
    _ = Run(plan) { line in
        last.append(line)
        if last.count > 50 { last.removeFirst() }
    }
    for line in last { printLine(line) }
}

func report(_ violation: Violation, of plan: Plan) {
    printLine(plan.table + "\n")
    tail(of: plan)
    printLine("\nFAILED seed \(plan.seed): \(violation.property): \(violation.detail)")
    printLine("  repeat with: \(plan.command) --trace")
    printLine("  make it smaller with: electsim shrink \(plan.seed)\(plan.options)\n")
}
