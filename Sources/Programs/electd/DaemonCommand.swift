// SPDX-License-Identifier: Apache-2.0

import ArgumentParser
import Config
import Control
import Daemon
import Glibc
import Linux
import SystemPackage

/// The command line of the daemon, which parses the options and calls `runDaemon`.
struct DaemonCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "electd",
        abstract: "Elect a leader together with other hosts, and tell the programs of this host.",
        discussion: """
            SIGTERM hands leadership over and stops. SIGUSR1 stops without giving up the lease, for a \
            restart within RestartGrace=. SIGHUP reads the configuration again.
            """,
        version: Release.version
    )

    @Option(
        help: ArgumentHelp(
            "The configuration file. Default: /etc/electd/electd.conf.",
            valueName: "file"
        )
    )
    var config: String?

    @Flag(help: "Only check the configuration; the exit code is 78 if it has a mistake.")
    var checkConfig = false

    @Option(help: ArgumentHelp("The state directory, instead of State=.", valueName: "directory"))
    var stateDir: String?

    @Option(
        help: ArgumentHelp("The runtime directory, instead of Runtime=.", valueName: "directory")
    )
    var runtimeDir: String?

    /// Runs the command. For a wrong command line the exit code is 2, not the library's 64.
    static func main() {
        endOnSignalsAsProcessOne()
        let command: DaemonCommand
        do {
            command = try parse(commandArguments())
        } catch {
            let code = exitCode(for: error).rawValue
            guard code != EXIT_SUCCESS else { exit(withError: error) }
            let message = fullMessage(for: error)
            let isNamed = message.hasPrefix("Error: ")
            let text = Array("electd: \(message.dropFirst(isNamed ? 7 : 0))\n".utf8)
            FileDescriptor.standardError.writeOnce(text)
            Glibc.exit(Control.ExitCode.usage.rawValue)
        }
        Glibc.exit(command.runToEnd())
    }

    private func runToEnd() -> Int32 {
        if let config { Instance.current = Instance(reading: config) }
        CommandStyle.current.isForService = ProcessEnvironment["NOTIFY_SOCKET"] != nil
        var options = Options()
        options.configuration = config
        options.stateDirectory = stateDir
        options.runtimeDirectory = runtimeDir
        options.checksOnly = checkConfig
        return runDaemon(options)
    }
}
