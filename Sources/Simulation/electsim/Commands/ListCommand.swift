// SPDX-License-Identifier: Apache-2.0

import ArgumentParser
import Scenarios
import Simulator

/// `electsim list`: prints the name and the summary of each scenario.
struct ListCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "list",
        abstract: "List the stories that 'electsim scenario' plays."
    )

    func run() {
        let nameWidth = Scenario.all.map(\.name.count).max() ?? 0
        for scenario in Scenario.all {
            print("\(scenario.name.leftAligned(width: nameWidth))  \(scenario.summary)")
        }
    }
}
