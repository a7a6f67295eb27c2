// SPDX-License-Identifier: Apache-2.0

import ArgumentParser
import Explorer
import Glibc
import Scenarios

struct ListCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "list",
        abstract: "List the stories that 'electsim scenario' plays."
    )

    func run() { Self.list() }

    static func list() {
        let width = Scenario.all.map(\.name.count).max() ?? 0
        for scenario in Scenario.all {
            let gap = String(repeating: " ", count: width - scenario.name.count + 2)
            print(scenario.name + gap + scenario.summary)
        }
    }
}
