// SPDX-License-Identifier: Apache-2.0

import ElectTypes
import Election
import Foundation
import JobRules
import LongTests
import Testing

@testable import Simulator

/// The table that real systemd is held to also holds for the simulator's model of it.
@Suite struct OutcomeTests {
    private static let events = [
        "crash", "clean-exit", "signal", "stop", "dependency-stop", "dependency-glitch",
        "dependency-failure", "reload", "shutdown",
    ]
    /// The model does not tell the types of daemons apart.
    private static let services =
        ["unset", "no", "on-failure", "always"].map { ("simple", $0) }
        + ["unset", "no", "on-failure"].map { ("oneshot", $0) }

    private let rows: [[[Substring]]]
    private let plan: Plan

    init() throws {
        let file = URL(filePath: #filePath).appending(path: "../../../Systemd/outcomes.txt")
            .standardized
        rows = try String(contentsOf: file, encoding: .utf8).split(separator: "\n")
            .filter { !$0.hasPrefix("#") }
            .map { $0.split(separator: " ").map { $0.split(separator: ",") } }
        let plans = (1...1_000).lazy.map { Plan(seed: $0, founderCount: 3, profile: .jobs) }
        plan = try #require(
            plans.first {
                $0.hostCount == 3 && $0.settings.lease == .seconds(2) && $0.has(.ripple)
                    && !$0.usesRealSessions
                    && $0.founderEntries.allSatisfy(\.mayLead)
            }
        )
    }

    @Test(
        "the service continues, restarts, moves or stays down as the table says",
        .long,
        arguments: events
    )
    func outcome(of event: String) throws {
        let relations = ServiceDefinition.Relation.allCases
        for (index, (type, restart)) in Self.services.enumerated() {
            // Over all events, each service meets each relation.
            let relation = relations[
                (index + (Self.events.firstIndex(of: event) ?? 0)) % relations.count
            ]
            let values = [event, type, restart, relation.rawValue]
            let row = rows.first {
                zip(values, $0).allSatisfy { $1 == ["*"] || $1.contains($0[...]) }
            }
            let generated = type == "oneshot" ? "on-failure" : "always"
            let service = ServiceDefinition(
                kind: type == "oneshot" ? .task : .daemon,
                restart: RestartPolicy(restart == "unset" ? generated : restart),
                relation: relation
            )
            let result = try result(of: event, for: service)
            #expect(row?.last?.contains(result[...]) == true, "\(values): \(result)")
        }
    }

    private func result(of event: String, for service: ServiceDefinition) throws -> String {
        var world = World(plan, jobSetup: JobSetup(service, moveAfter: .seconds(4)))
        world.timeline.beginConvergence(at: .zero)
        world.pass(seconds: 6)
        let leader = try #require(world.hosts.indices.first(where: world.runsJob))
        let since = world.now
        world.cause(event, on: leader)
        world.pass(seconds: 7)
        if event == "dependency-failure" {
            // With PartOf=, the service restarts with each attempt. systemd's start limit ends those.
            world.hosts[leader].jobRuntime.systemd.nextStepAt[JobSetup.dependency] = nil
            world.hosts[leader].jobRuntime.systemd[JobSetup.dependency] = UnitState(active: .failed)
            world.pass(seconds: 1)
        }
        #expect(world.violation == nil)
        guard let host = world.hosts.indices.first(where: world.runsJob) else { return "down" }
        guard host == leader else { return "moves" }
        return world.hosts[host].jobRuntime.systemd[JobSetup.service].startAttemptedAt
            > since.timestamp
            ? "restarts" : "continues"
    }
}

extension World {
    fileprivate mutating func pass(seconds: Int64) {
        let end = now + .seconds(seconds)
        while now < end, let next = queue.next() {
            if case .endFaults = next.event { continue }
            handle(next.event, at: next.at)
        }
    }

    fileprivate mutating func cause(_ event: String, on host: Int) {
        switch event {
        case "crash": killUnits([JobSetup.service], on: host)
        case "clean-exit": killUnits([JobSetup.service], on: host, by: .cleanExit)
        case "signal": killUnits([JobSetup.service], on: host, by: .signal)
        case "stop": request(.stop, of: JobSetup.service, on: host)
        case "dependency-stop":
            request(.stop, of: JobSetup.dependency, on: host)
            pass(seconds: 6)
            #expect(hosts[host].jobRuntime.systemd[JobSetup.dependency].isDown)
            request(.start, of: JobSetup.dependency, on: host)
        case "dependency-glitch": crashDependency(on: host, failingStarts: 1)
        case "dependency-failure": crashDependency(on: host, failingStarts: .max)
        case "reload": stall(.systemd, on: host, for: .seconds(5))
        default:
            hosts[host].jobRuntime.systemd[Observation.shutdown].queuedJob = .start
            request(.stop, of: JobSetup.service, on: host)
        }
    }
}
