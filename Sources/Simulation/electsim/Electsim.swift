// SPDX-License-Identifier: Apache-2.0

import ArgumentParser
import Control
import Glibc

/// The command line of the simulator and the scenarios.
@main
struct Electsim: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "electsim",
        abstract: "Runs simulated clusters with faults of every kind.",
        discussion: "Exit status: 0 every property holds; 1 one is broken, or an error; 2 usage.",
        version: Release.version,
        subcommands: [
            RunCommand.self, ReplayCommand.self, ShrinkCommand.self, ScenarioCommand.self,
            ListCommand.self, ShapeCommand.self,
        ]
    )

    /// Replaces the library's `main`, so that a wrong command line exits with the same status as in
    /// the other programs.
    static func main() {
        exitOnSignalsInContainer()
        do {
            var command = try parseAsRoot()
            try command.run()
        } catch let code as ArgumentParser.ExitCode {
            Glibc.exit(code.rawValue)
        } catch let failure as CommandFailure {
            printError("electsim: \(failure.message)\n")
            Glibc.exit(Control.ExitCode.failure.rawValue)
        } catch {
            // The library also throws for `--help` and `--version`.
            let message = fullMessage(for: error)
            guard exitCode(for: error) != .success else { return print(message) }
            printError(message + "\n")
            Glibc.exit(Control.ExitCode.usage.rawValue)
        }
    }

    /// Lets Ctrl-C and `docker stop` end the program when it is the first process of a container. The kernel
    /// drops the signals that such a process does not handle.
    private static func exitOnSignalsInContainer() {
        guard getpid() == 1 else { return }
        for number in [SIGTERM, SIGINT] {
            signal(number) { received in
                // By the convention of shells, the status is 128 plus the number of the signal.
                let signalStatusBase: Int32 = 128
                Glibc._exit(signalStatusBase + received)
            }
        }
    }
}
