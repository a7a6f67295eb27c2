// SPDX-License-Identifier: Apache-2.0

import ArgumentParser
import Glibc
import Simulator

struct ReplayCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "replay",
        abstract: "Run one seed again, and show what happened."
    )

    @Argument(help: "The seed.")
    var seed: UInt64

    @OptionGroup var world: WorldOptions

    @Flag(help: "Print everything that happens, not only the end of a failure.")
    var trace = false

    @Option(
        help: ArgumentHelp(
            "Write the run into this file, as a trace for the TLA+ model.",
            valueName: "file"
        )
    )
    var tla: String?

    @Option(help: ArgumentHelp("Write the plan into this file, for --plan.", valueName: "file"))
    var save: String?

    func validate() throws {
        if let tla, !tla.hasSuffix(".tla") {
            throw ValidationError("--tla needs a file name that ends in .tla")
        }
    }

    func run() throws {
        Crash.arm()
        let plan = try world.plan(seed)
        if let save { try write(plan.fileText, to: save) }
        Crash.name(plan.command + " --trace")
        printLine(plan.table)
        printLine("")
        let traceWriter = tla.map { _ in TLATraceWriter(plan) }
        let run = Run(plan, trace: trace ? { printLine($0) } : nil, traceWriter: traceWriter)
        if let tla, let traceWriter { try write(traceWriter, to: tla) }
        if let violation = run.violation {
            if !trace { tail(of: plan) }
            printLine("\nhash \(run.hashText)")
            printLine("FAILED \(violation.property): \(violation.detail)")
            throw ExitCode(1)
        }
        printLine("\(run.events) events, \(run.decrees) decrees, hash \(run.hashText)")
        printLine("PASSED")
    }
}

/// The name of the file is the name of the module.
private func write(_ traceWriter: TLATraceWriter, to path: String) throws {
    let name = path.split(separator: "/").last?.dropLast(".tla".count) ?? ""
    guard let module = traceWriter.module(named: String(name)) else {
        throw Failure("the trace is empty: the model has no action for what happened")
    }
    try write(module, to: path)
}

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
