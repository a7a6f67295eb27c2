// SPDX-License-Identifier: Apache-2.0

import ArgumentParser
import Glibc
import Linux
import Simulator

struct RunCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "run",
        abstract: "Run many seeds, each once."
    )

    @Option(help: "The seeds, as FIRST..LAST.")
    var seeds: SeedRange

    @OptionGroup var world: WorldOptions

    @Flag(name: .customShort("j"), help: "Use all cores.")
    var isParallel = false

    @Flag(help: "Continue after a failure.")
    var keepGoing = false

    @Flag(help: "Print a line for each seed: its hash, events, decrees, nanoseconds to agree.")
    var list = false

    @Flag(help: "Count the seeds that reach each rare situation; fail if one is never reached.")
    var situations = false

    @Option(help: .hidden)
    var part: Int?

    @Option(help: .hidden)
    var parts = 1

    func run() throws {
        Crash.arm()
        let began = clock()
        // Report a wrong file once, and not in each process.
        _ = try world.plan(seeds.first)
        var tally = try isParallel && part == nil ? spread() : runPart()
        if part != nil { return printLine(tally.line) }
        let seconds = Double(clock() - began) / Double(CLOCKS_PER_SEC)
        if situations {
            for (count, situation) in zip(tally.reached, Situation.allCases) {
                row(count == 0 ? "NEVER" : "\(count)", situation.rawValue)
                if count == 0 { tally.failed += 1 }
            }
        }
        for (count, excuse) in zip(tally.excused, Excuse.allCases) where count > 0 {
            row("\(count)", "no job: \(excuse.rawValue)")
        }
        for (count, waiver) in zip(tally.waived, Waiver.allCases) where count > 0 {
            row("\(count)", waiver.rawValue)
        }
        for line in tally.progressLines { printLine(line) }
        printLine(tally.text)
        let digits = String(tally.hash, radix: 16)
        let pace = isParallel ? "" : ", \(Int(Double(tally.events) / max(seconds, 0.001))) events/s"
        printLine("hash \(digits)\(pace)")
        printLine(tally.failed == 0 ? "PASSED" : "FAILED \(tally.failed)")
        if tally.failed > 0 { throw ExitCode(1) }
    }

    private func row(_ number: String, _ text: String) {
        printLine(String(repeating: " ", count: max(0, 7 - number.count)) + "\(number)  \(text)")
    }

    private func runPart() throws -> Tally {
        var tally = Tally()
        let total = seeds.last - seeds.first + 1
        for seed in seeds.first...seeds.last where Int(seed % UInt64(parts)) == part ?? 0 {
            let plan = try world.plan(seed)
            Crash.name(plan.command)
            let run = Run(plan)
            tally.add(run)
            if list {
                printLine(
                    "\(seed) \(run.hashText) \(run.events) \(run.decrees) \(run.election ?? -1)"
                )
            }
            if part == nil {
                Progress.show("\(tally.seeds) of \(total) seeds")
            } else if tally.seeds % 50 == 0 {
                printLine("AT \(tally.seeds)")
            }
            if let violation = run.violation {
                if part == nil { Progress.clear() }
                report(violation, of: plan)
                if !keepGoing { break }
            }
        }
        if part == nil { Progress.clear() }
        return tally
    }

    /// Runs one process for each core.
    private func spread() -> Tally {
        let cores = max(1, sysconf(Int32(_SC_NPROCESSORS_ONLN)))
        var arguments = CommandLine.arguments.filter { $0 != "-j" }
        arguments += ["--parts", "\(cores)", "--part"]
        let workers = (0..<cores).map { Worker(arguments + ["\($0)"]) }
        var tally = Tally()
        var done = Array(repeating: 0, count: workers.count)
        var isWhole = Array(repeating: false, count: workers.count)
        Worker.collect(workers) { worker, line in
            if let part = Tally(line: line) {
                tally.add(part)
                isWhole[worker] = true
            } else if line.hasPrefix("AT "), let count = Int(line.dropFirst(3)) {
                done[worker] = count
                Progress.show("\(done.reduce(0, +)) of \(seeds.last - seeds.first + 1) seeds")
            } else {
                Progress.clear()
                printLine(line)
            }
        }
        Progress.clear()
        // A process without a result has trapped, and has printed that itself.
        tally.failed += isWhole.filter { !$0 }.count
        return tally
    }
}
