// SPDX-License-Identifier: Apache-2.0

import ArgumentParser
import Glibc
import Simulator

struct ShrinkCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "shrink",
        abstract: "Find the few faults that make a seed fail, and show what they do."
    )

    @Argument(help: "The seed.")
    var seed: UInt64

    @OptionGroup var world: WorldOptions

    @Option(help: "How many worlds to try at most.")
    var tries = 2000

    func validate() throws {
        if tries < 1 { throw ValidationError("--tries must be 1 or more") }
    }

    func run() throws {
        let first = try world.plan(seed)
        // A trap would end this process, so the first run has a process of its own.
        let traps = Trapping.traps(first)
        var tried = 0
        var shrinker = Shrinker(limit: tries) { plan in
            tried += 1
            Progress.show("\(tried) worlds tried")
            return traps ? Trapping.run(plan) : Shrinker.run(plan)
        }
        let found = shrinker.shrink(first)
        Progress.clear()
        guard let (plan, failure) = found else {
            printLine("seed \(seed) breaks nothing: there is nothing to shrink")
            printLine("  \(first.command)")
            throw ExitCode(1)
        }
        printLine(plan.table)
        printLine("tried         \(shrinker.tries) worlds")
        printLine("left          faults \(failure.faults.count), hosts \(plan.hosts)\n")
        var lines: [String] = []
        if traps {
            lines = Trapping.trace(plan)
        } else {
            _ = Run(plan) { lines.append($0) }
        }
        for line in Story(lines).lines { printLine(line) }
        printLine("\nFAILED \(failure.property)")
        printLine("  repeat with: \(plan.command) --trace")
    }
}
