// SPDX-License-Identifier: Apache-2.0

import ArgumentParser
import Simulator

/// `electsim replay`: runs one seed. It can also show the trace, translate it into TLA+, and save the plan.
struct ReplayCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "replay",
        abstract: "Run one seed again, and show what happened."
    )

    private static let tlaSuffix = ".tla"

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

    /// Sends the trace to the parent process in place of any output; see `IsolatedRun`.
    @Flag(help: .hidden)
    var asWorker = false

    func validate() throws {
        if let tla, !tla.hasSuffix(Self.tlaSuffix) {
            throw ValidationError("--tla needs a file name that ends in \(Self.tlaSuffix)")
        }
    }

    func run() throws {
        TrapReporter.install()
        let plan = try world.plan(seed: seed)
        if asWorker { return IsolatedRun.serve(plan) }
        if let save { try writeFile(plan.fileText, to: save) }
        TrapReporter.setCommand("\(plan.command()) --trace")
        printLine(plan.table + "\n")

        let tlaWriter = tla == nil ? nil : TLATraceWriter(plan)
        let run = Run(
            plan,
            tlaWriter: tlaWriter,
            trace: trace ? { printLine($0.description) } : nil
        )
        if let tla, let tlaWriter { try Self.writeModule(of: tlaWriter, to: tla) }
        try printOutcome(of: run)
    }

    /// Throws if the run has broken a property, so that the exit status says so.
    private func printOutcome(of run: Run) throws {
        if let violation = run.violation {
            if !trace { printLine(run.plan.traceTail().joined(separator: "\n")) }
            printLine("\nhash \(run.hashText)")
            printLine("FAILED \(violation)")
            throw ExitCode.failure
        }
        printLine("\(run.eventCount) events, \(run.decreeCount) decrees, hash \(run.hashText)")
        printLine("PASSED")
    }

    /// Writes the trace as a TLA+ module. The model checker TLC requires a module to be named like its file.
    private static func writeModule(of writer: TLATraceWriter, to path: String) throws {
        let name = path.split(separator: "/").last?.dropLast(tlaSuffix.count) ?? ""
        guard let module = writer.module(named: String(name)) else {
            throw CommandFailure("the trace is empty: the model has no action for what happened")
        }
        try writeFile(module, to: path)
    }
}
