// SPDX-License-Identifier: Apache-2.0

import ArgumentParser
import Services

struct CheckCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "check",
        abstract: "Run the checks of [Ready] in electd.conf, and report the results to electd.",
        discussion: """
            Runs until SIGTERM or SIGINT, or exits at once if there is nothing to check. With systemd, \
            electd.service starts this command.
            """
    )

    @OptionGroup var file: ConfigurationOption

    func run() throws {
        try Checker(log: standardError).run(file.read())
    }
}
