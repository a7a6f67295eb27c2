// SPDX-License-Identifier: Apache-2.0

import ArgumentParser
import Simulator

/// `electsim shrink`: reduces a failing world to the faults that matter, and shows what they do.
struct ShrinkCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "shrink",
        abstract: "Find the few faults that make a seed fail, and show what they do."
    )

    @Argument(help: "The seed.")
    var seed: UInt64

    @OptionGroup var world: WorldOptions

    @Option(help: "How many worlds to try at most.")
    var tries = Shrinker.defaultTriesMax

    func validate() throws {
        if tries < 1 { throw ValidationError("--tries must be 1 or more") }
    }

    func run() throws {
        let original = try world.plan(seed: seed)
        guard let shrinker = shrink(original) else {
            printLine("seed \(seed) breaks nothing: there is nothing to shrink")
            printLine("  \(original.command())")
            throw ExitCode.failure
        }
        let plan = shrinker.plan
        let failure = shrinker.failure
        printLine(plan.table)
        printLine(Plan.row("tried", "\(shrinker.tries) worlds"))
        printLine(Plan.row("left", "faults \(failure.faults.count), hosts \(plan.hostCount)\n"))
        for line in TraceExcerpt(IsolatedRun(plan).trace).lines { printLine(line.description) }
        printLine("\nFAILED \(failure.cause)")
        printLine("  repeat with: \(plan.command()) --trace")
    }

    /// Returns the shrinker once it has done its work, or nil if the original world breaks no property.
    private func shrink(_ original: Plan) -> Shrinker? {
        // A trap would end this process, so a world that traps needs a process for each attempt.
        let needsIsolation = IsolatedRun(original).hasTrapped
        var progress = ProgressLine()
        var attemptCount = 0
        var shrinker = Shrinker(original, triesMax: tries) { plan in
            attemptCount += 1
            progress.show("\(attemptCount) worlds tried")
            return needsIsolation ? IsolatedRun(plan).trap : Shrinker.Failure(running: plan)
        }
        shrinker?.shrink()
        progress.clear()
        return shrinker
    }
}
