// SPDX-License-Identifier: Apache-2.0

package import ArgumentParser
import CommandSupport
import Control
import ElectClient
import ElectTypes

/// `electctl settings` prints the cluster's settings in the form that `electctl set` accepts.
package struct SettingsCommand: ParsableCommand {
    package static let configuration = CommandConfiguration(
        commandName: "settings",
        abstract: "Print the settings that the cluster has agreed on.",
        discussion: "Each line is an argument of 'electctl set'."
    )

    @OptionGroup var socket: SocketOption
    @Flag(help: "Print the settings as JSON, the same as in status.json.") var json = false

    package init() {}

    package func run() throws {
        let status = try socket.daemon.status(orFromFiles: false)
        guard let settings = status.settings else { throw Failure(.unknown, status.text) }
        if json { return standardOutput(settings.json) }
        // Scripts may expect the lines of the settings that do nothing.
        let shown = Setting.allCases.filter { $0.purpose != nil || !isOutputTerminal }
        standardOutput(
            lines: shown.compactMap { settings.values[$0].map($0.assignment) }
        )
    }
}
