// SPDX-License-Identifier: Apache-2.0

import ArgumentParser
import Explorer
import Simulator

/// `electsim explore`: checks small worlds exhaustively, and prints a table with a row for each.
struct ExploreCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "explore",
        abstract: "Visit every state of small worlds.",
        discussion: """
            Each world is the real protocol code with a few hosts and a network that may do \
            anything. The worlds:

            \(Exploration.all.map { "  \($0.name): \($0.summary)" }.joined(separator: "\n"))
            """
    )

    /// The columns after the name of the world.
    private static let columns: [(title: String, width: Int)] = [
        ("states", 12), ("transitions", 13), ("depth", 7), ("seconds", 9), ("states/s", 11),
    ]

    @Argument(help: "The world; all of them by default.")
    var world: String?

    @Option(help: "How many steps from the start; each world has its own limit, or none.")
    var depth: Int?

    @Flag(help: "Print a line for each step away from the start.")
    var progress = false

    private var explorations: [Exploration] {
        Exploration.all.filter { world == nil || $0.name == world }
    }

    func validate() throws {
        if let world, explorations.isEmpty {
            let names = Exploration.all.map(\.name).joined(separator: ", ")
            throw ValidationError("there is no world '\(world)'; there are \(names)")
        }
        if let depth, depth < 1 { throw ValidationError("--depth must be 1 or more") }
    }

    func run() throws {
        TrapReporter.install()
        printLine(row("world", Self.columns.map(\.title)))
        var failureCount = 0
        for exploration in explorations {
            let holds = explore(exploration)
            if !holds { failureCount += 1 }
        }
        printLine(failureCount == 0 ? "PASSED" : "FAILED")
        if failureCount > 0 { throw ExitCode.failure }
    }

    /// Explores one world and prints its row. Returns whether every property holds there.
    private func explore(_ exploration: Exploration) -> Bool {
        let depthOption = depth.map { " --depth \($0)" } ?? ""
        TrapReporter.setCommand("electsim explore \(exploration.name)\(depthOption)")
        let stopwatch = Stopwatch()
        let result = exploration.run(depth: depth) { level in
            guard progress else { return }
            printLine(
                "  depth \(level.depth): \(level.totalStates) states, \(level.newStates) of this depth"
            )
        }
        let secondsToOneDecimal = (stopwatch.seconds * 10).rounded() / 10
        let cells = [
            "\(result.states)", "\(result.transitions)", "\(result.depth)",
            "\(secondsToOneDecimal)",
            "\(stopwatch.ratePerSecond(of: result.states))",
        ]
        printLine(row(exploration.name, cells) + "  " + Self.verdict(on: result))
        guard let violation = result.violation else { return true }
        for line in result.counterexample { printLine(line) }
        printLine("BROKEN \(violation.property.rawValue): \(violation.detail)")
        return false
    }

    private func row(_ name: String, _ cells: [String]) -> String {
        let nameWidth = explorations.map(\.name.count).max() ?? 0
        let aligned = zip(cells, Self.columns).map { cell, column in
            cell.rightAligned(width: column.width)
        }
        return name.leftAligned(width: nameWidth) + aligned.joined()
    }

    private static func verdict(on result: SearchResult) -> String {
        switch result.outcome {
        case .complete:
            "complete; chance that two states counted as one: \(text(ofChance: result.collisionChance))"
        case .bounded: "bounded: all states within \(result.depth) steps"
        case .broken: "BROKEN after \(result.depth) steps"
        }
    }

    /// Writes a small probability with one digit, such as `3e-9`, or `never` if it is negligible.
    private static func text(ofChance chance: Double) -> String {
        let negligibleExponent = 20
        var mantissa = chance
        for exponent in 0..<negligibleExponent {
            if mantissa >= 1 { return "\(Int(mantissa))e-\(exponent)" }
            mantissa *= 10
        }
        return "never"
    }
}
