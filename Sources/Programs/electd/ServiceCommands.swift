// SPDX-License-Identifier: Apache-2.0

import ArgumentParser
import Config
import Control
import ElectClient
import Glibc
import Linux
import HealthChecks
import SystemPackage
import VirtualIP

/// The two commands of electctl that run as services, with the same command lines.
struct ServiceCommands: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "electctl",
        abstract: "The services of electctl(1) for systemd's units. Use /usr/bin/electctl instead.",
        version: Release.version,
        subcommands: [Check.self, HoldAddress.self]
    )

    static func main() {
        reserveStandardStreams()
        ignoreSIGPIPE()
        endOnSignalsAsProcessOne()
        do {
            var command = try parseAsRoot(commandArguments())
            try command.run()
        } catch let failure as Failure {
            log("electctl: \(failure.message)")
            Glibc.exit(failure.status.rawValue)
        } catch {
            guard exitCode(for: error) != .success else { exit(withError: error) }
            log(fullMessage(for: error))
            Glibc.exit(Control.ExitCode.usage.rawValue)
        }
    }

    /// `electctl check` as electd-check.service runs it: performs the health checks continuously.
    struct Check: ParsableCommand {
        @Option var config: String?

        func run() throws {
            try Checker(units: BusUnitQueries(), log: log).run(read: read)
        }

        private func read() throws(Failure) -> Configuration {
            do { return try Configuration(readingFrom: config) } catch {
                throw Failure(.configuration, error.description)
            }
        }
    }

    /// `electctl hold-address` as electd-address@.service runs it: holds a virtual IP on the
    /// leader.
    struct HoldAddress: ParsableCommand {
        @Option var socket = Electd.socket
        @Option var interface = ""
        @Flag var remove = false
        @Argument(transform: { try VirtualAddress(parsing: $0) }) var address: VirtualAddress

        func run() throws {
            if remove { return try address.removeLeftover(on: interface) }
            try address.hold(on: interface, socket: socket, log: log)
        }
    }
}

private func log(_ line: String) {
    FileDescriptor.standardError.writeOnce(Array("\(line)\n".utf8))
}
