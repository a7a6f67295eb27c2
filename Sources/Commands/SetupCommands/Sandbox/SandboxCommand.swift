// SPDX-License-Identifier: Apache-2.0

package import ArgumentParser
import CommandSupport
import Config
import Control
import Glibc
import Linux

/// `electctl sandbox` lets a developer try a program against a temporary cluster.
package struct SandboxCommand: WrapperCommand {
    package static let configuration = CommandConfiguration(
        commandName: "sandbox",
        abstract: "Start a temporary cluster on this machine, for development and tests.",
        discussion: """
            It needs no root, and runs until Ctrl-C or until the command ends. The command finds the \
            first host in $ELECTD_SOCKET, and all hosts in $ELECTD_SANDBOX_HOSTS, \
            $ELECTD_SANDBOX_SOCKETS and $ELECTD_SANDBOX_PIDS. Its exit status is passed on.
            """
    )

    @Option(help: ArgumentHelp("The number of hosts, from 1 to 7.", valueName: "count"))
    var hosts = 3
    @Option(
        name: .customLong("program"),
        help: ArgumentHelp(
            "Add this name to Program=, so that the leadership moves when that program dies.",
            valueName: "name"
        )
    )
    var programs: [String] = []
    @Argument(parsing: .postTerminator, help: "The command and its arguments, after '--'.")
    var command: [String] = []

    package init() {}

    package func validate() throws {
        guard (1...7).contains(hosts) else { throw ValidationError("--hosts must be from 1 to 7") }
        for program in programs {
            do { _ = try OperatorValue.name(program) } catch {
                throw ValidationError("--program: \(error)")
            }
        }
    }

    package func run() throws {
        do {
            Glibc.exit(try runCluster())
        } catch let interruption as Sandbox.Interruption {
            die(of: interruption.signal)
        } catch let error as SystemError {
            throw Failure(.failure, "cannot run the sandbox: \(error)")
        }
    }

    private func runCluster() throws -> Int32 {
        var sandbox = try Sandbox()
        defer { sandbox.remove() }
        try sandbox.start(hostCount: hosts, programs: programs)
        let rows = sandbox.hosts.map { [$0.name, "\($0.process)", $0.socket] }
        let lines = table([["HOST", "PID", "SOCKET"]] + rows, isNumber: [1])
        guard command.isEmpty else {
            // Standard output belongs to the command.
            standardError(lines.joined(separator: "\n"))
            return try sandbox.run(rawCommandArguments(count: command.count))
        }
        let advice = [
            "", "Press Ctrl-C to remove this cluster. To use it from another terminal:",
            "export ELECTD_SOCKET=\(sandbox.hosts[0].socket)",
        ]
        standardOutput(lines: lines + advice)
        while true { try sandbox.wait() }
    }
}
