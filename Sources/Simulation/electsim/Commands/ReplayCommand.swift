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
