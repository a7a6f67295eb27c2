// SPDX-License-Identifier: Apache-2.0

import ArgumentParser
import Scenarios

/// `electsim scenario`: plays one scripted failure from the literature on the real code.
struct ScenarioCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "scenario",
        abstract: "Play a story from the literature, draw it, and check its conclusions.",
        discussion: "Without a name it lists the stories."
    )

    @Argument(help: "The story.")
    var name: String?

    @Option(help: ArgumentHelp("Also write the drawing to this file.", valueName: "file"))
    var svg: String?

    func run() throws {
        guard let name else { return ListCommand().run() }
        guard let scenario = Scenario.named(name) else {
            throw ValidationError("there is no story \(name); 'electsim list' lists them")
        }
        let result = scenario.perform()
        print(result.text, terminator: "")
        if let svg { try writeFile(result.svg, to: svg) }
        if !result.holds { throw ExitCode.failure }
    }
}
