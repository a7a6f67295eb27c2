// SPDX-License-Identifier: Apache-2.0

import ArgumentParser
import Config
import Control
import ElectTypes

extension Selection {
    /// Runs the command once or for each cluster, as its `Scope` says.
    func run(_ command: inout any ParsableCommand) throws {
        let scope = Scope(of: command)
        let isJSON = arguments.contains("--json")
        if wantsAll, isJSON || !scope.isRepeatable {
            throw Failure(
                .usage,
                "\(isJSON ? "--json" : "this command") works for one cluster at a time: use "
                    + "--instance instead of --all"
            )
        }
        guard instance == nil, !isJSON, wantsAll || scope.isForPeople else {
            return try command.run()
        }
        // The doctor has a finding of its own for a missing instance.
        for missing in Instance.missing where !isQuiet && !(command is DoctorCommand) {
            let finding = Finding.noInstance(missing)
            standardError("electctl: warning: \(finding.message); \(finding.remedy)")
        }
        let local = Instance.local
        let names = local.compactMap(\.name)
        if names.isEmpty { return try command.run() }
        if wantsAll || scope.isHost { return try run(&command, inEachOf: local, scope) }
        // This comes last, where a person looks for the result.
        defer {
            let options = "--instance \(names[0])\(scope.isRepeatable ? " or --all" : "")"
            if !isQuiet {
                standardError("electctl: this does not cover \(names.listed); add \(options)")
            }
        }
        try command.run()
    }

    /// Runs the command for every cluster, even after a failure, and exits with the first failure.
    private func run(
        _ command: inout any ParsableCommand,
        inEachOf instances: [Instance],
        _ scope: Scope
    ) throws {
        var status: Control.ExitCode?
        var failed: [String] = []
        for instance in instances {
            Instance.current = instance
            report("\(instance == instances.first ? "" : "\n")== \(instance) ==")
            do { try command.run() } catch let failure as Failure {
                if !failure.message.isEmpty {
                    standardError("electctl: \(instance): \(failure.message)")
                }
                status = status ?? failure.status
                failed.append(instance.description)
            }
        }
        guard let status else { return report("\nVERDICT: \(scope.verdicts.yes)") }
        report("\nVERDICT: \(scope.verdicts.no) (see \(failed.listed))")
        throw Failure(status)
    }

    private var isQuiet: Bool { arguments.contains(where: ["-q", "--quiet"].contains) }

    private func report(_ line: String) {
        if !isQuiet { standardOutput(line) }
    }
}
