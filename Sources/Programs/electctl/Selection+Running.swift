// SPDX-License-Identifier: Apache-2.0

import ArgumentParser
import CommandSupport
import Config
import Control
import Doctor
import ElectClient
import ElectTypes
import JobTypes
import MaintenanceCommands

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
            return try command.perform()
        }
        // The doctor has a finding of its own for a missing instance.
        for missing in Instance.missing where !isQuiet && !(command is DoctorCommand) {
            let finding = Problem.noInstance(missing)
            standardError("electctl: warning: \(finding.message); \(finding.remedy)")
        }
        let local = Instance.local
        let names = local.compactMap(\.name)
        if names.isEmpty { return try command.perform() }
        if let check = command as? any AwaitedCheck, let goal = check.goal {
            return try wait(for: check, until: goal, inEachOf: local, scope)
        }
        if wantsAll || scope.isHost {
            return try run(inEachOf: local, scope) { try command.perform() }
        }
        // This comes last, where a person looks for the result.
        defer {
            let options = "--instance \(names[0])\(scope.isRepeatable ? " or --all" : "")"
            notice("this does not cover \(names.listed); add \(options)")
        }
        try command.perform()
    }

    /// Waits until all clusters say yes in one round, and only then reports their answers.
    private func wait(
        for check: any AwaitedCheck,
        until goal: String,
        inEachOf instances: [Instance],
        _ scope: Scope
    ) throws {
        var runs = instances.map { _ in RunWait() }
        var answers: [Verdict] = []
        var daemon = check.daemon
        do throws(Failure) {
            answers = try daemon.poll(.init(goal: goal)) {
                var round: [Verdict] = []
                for (index, instance) in instances.enumerated() {
                    Instance.current = instance
                    daemon.socket = check.socket.path
                    let answer = try check.ask(daemon, &runs[index])
                    guard case .yes = answer else {
                        return .waiting("in \(instance), \(answer.reason)")
                    }
                    round.append(answer)
                }
                return .done(round)
            }
        } catch {
            return try run(inEachOf: [Instance.current], scope) { throw error }
        }
        try run(inEachOf: instances, scope) { try check.conclude(answers.removeFirst()) }
    }

    /// Runs the command for every cluster, even after a failure, and exits with the first failure.
    private func run(inEachOf instances: [Instance], _ scope: Scope, _ command: () throws -> Void)
        throws
    {
        var status: Control.ExitCode?
        var failed: [String] = []
        for instance in instances {
            Instance.current = instance
            report("\(instance == instances.first ? "" : "\n")== \(instance) ==")
            do { try command() } catch let failure as Failure {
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

    private func report(_ line: String) {
        if !isQuiet { standardOutput(line) }
    }
}

extension ParsableCommand {
    /// Runs the command, and gives a failed call of the daemon its usual message and exit status.
    fileprivate mutating func perform() throws {
        do { try run() } catch let error as ClientError { throw Failure(error) }
    }
}
