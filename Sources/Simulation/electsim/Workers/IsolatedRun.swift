// SPDX-License-Identifier: Apache-2.0

import ArgumentParser
import Glibc
import Simulator

/// Runs that trap, because a replica has found a broken invariant. Each needs its own process.
enum Trapping {
    static let property = "trap"

    static func trace(_ plan: Plan) -> [String] {
        output(of: plan).filter { $0.first == " " }
    }

    static func traps(_ plan: Plan) -> Bool {
        !(output(of: plan).last.map { $0 == "PASSED" || $0.hasPrefix("FAILED") } ?? false)
    }

    static func run(_ plan: Plan) -> Shrinker.Failure? {
        let lines = output(of: plan)
        let isOver = lines.last.map { $0 == "PASSED" || $0.hasPrefix("FAILED") } ?? false
        if isOver { return nil }
        return Shrinker.Failure(
            property: property,
            faults: lines.compactMap { InjectedFault(line: $0) },
            isLate: false
        )
    }

    private static func output(of plan: Plan) -> [String] {
        let words = "\(plan.command) --trace".split(separator: " ").map(String.init)
        return Worker(words, isQuiet: true)?.finish() ?? []
    }
}
