// SPDX-License-Identifier: Apache-2.0

import ArgumentParser
import Control
import Glibc

@main
struct Electsim: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "electsim",
        abstract: "Runs simulated clusters with faults of every kind.",
        discussion: "Exit status: 0 every property holds; 1 one is broken, or an error; 2 usage.",
        version: Release.version,
        subcommands: [
            RunCommand.self, ReplayCommand.self, ShrinkCommand.self, ScenarioCommand.self,
            ExploreCommand.self, ListCommand.self, ShapeCommand.self,
        ]
    )

    /// A wrong command line exits with 2, as in the other programs, not with the library's 64.
    static func main() {
        // The kernel drops signals that the first process of a container does not handle.
        if getpid() == 1 {
            for number in [SIGTERM, SIGINT] { signal(number) { Glibc._exit(128 + $0) } }
        }
        do {
            var command = try parseAsRoot()
            try command.run()
        } catch let code as ArgumentParser.ExitCode {
            Glibc.exit(code.rawValue)
        } catch let failure as Failure {
            complain("electsim: \(failure.message)")
            Glibc.exit(Control.ExitCode.failure.rawValue)
        } catch {
            let message = fullMessage(for: error)
            guard exitCode(for: error) != .success else { return print(message) }
            complain(message)
            Glibc.exit(Control.ExitCode.usage.rawValue)
        }
    }
}

struct Failure: Error {
    let message: String

    init(_ message: String) { self.message = message }
}
