// SPDX-License-Identifier: Apache-2.0

import ArgumentParser
import Config
import Control
import ElectTypes

extension Selection {
    private static let repeatable = [
        "status", "job", "doctor", "drain", "undrain", "ok-to-stop", "wait-ready", "remove",
        "replace",
    ]

    /// Runs the command once, or for each cluster if it is about the whole host.
    func run(_ command: inout any ParsableCommand) throws {
        let isJSON = arguments.contains("--json")
        if wantsAll, isJSON || !Self.repeatable.contains(arguments.first ?? "") {
            let names = Self.repeatable.joined(separator: ", ")
            throw Failure(.usage, "--all works without --json, and only for \(names)")
        }
        let drainsHost = (command as? DrainCommand).map { $0.name == nil } ?? false
        let coversHost =
            wantsAll || drainsHost || command is DoctorCommand || command is OkToStopCommand
            || command is WaitReadyCommand
        let undrainsHost = (command as? UndrainCommand).map { $0.name == nil } ?? false
        guard instance == nil, !isJSON, coversHost || undrainsHost || command is StatusCommand,
            case let local = Instance.local, case let names = local.compactMap(\.name),
            !names.isEmpty
        else { return try command.run() }
        defer {
            Instance.current = .default
            if drainsHost { report("after the maintenance, run 'electctl --all undrain'") }
            if undrainsHost, !coversHost {
                report(
                    "this does not cover \(names.listed); for that, run 'electctl --all undrain'"
                )
            } else if !coversHost {
                report(
                    "\nother instances: \(names.joined(separator: ", ")); see 'electctl --all status'"
                )
            }
        }
        try coversHost ? run(&command, inEachOf: local) : command.run()
    }

    /// Runs the command for every cluster, even after a failure, and exits with the first failure.
    private func run(_ command: inout any ParsableCommand, inEachOf instances: [Instance]) throws {
        var status: Control.ExitCode?
        for instance in instances {
            Instance.current = instance
            report("\(instance == instances.first ? "" : "\n")== \(instance) ==")
            do { try command.run() } catch let failure as Failure {
                if !failure.message.isEmpty {
                    standardError("electctl: \(instance): \(failure.message)")
                }
                status = status ?? failure.status
            }
        }
        if let status { throw Failure(status) }
    }

    private func report(_ line: String) {
        if !arguments.contains(where: ["-q", "--quiet"].contains) { standardOutput(line) }
    }
}
