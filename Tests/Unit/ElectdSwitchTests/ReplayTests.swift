// SPDX-License-Identifier: Apache-2.0

import ElectTypes
import Foundation
import JobTypes
import Testing

@testable import JobRules
@testable import electd_switch

/// Feeds what a real systemd has sent to the tracker and the rules. They must reach the result of
/// Tests/Systemd/outcomes.txt, and start the same units as the recorded electd-switch.
@Suite struct ReplayTests {
    private func lines(of path: String) throws -> [[String]] {
        let file = URL(filePath: #filePath).deletingLastPathComponent().appending(path: path)
        return try String(contentsOf: file, encoding: .utf8).split(separator: "\n")
            .filter { !$0.hasPrefix("#") }.map { String($0).words }
    }

    @Test("recorded bus traffic leads to the outcomes of the table", arguments: [252, 257])
    func outcomes(version: Int) throws {
        let rows = try lines(of: "../../Systemd/outcomes.txt")
        let recording = try lines(of: "testdata/systemd-\(version).txt")
        var unused = Set(rows)
        for (index, title) in recording.enumerated() where title[0] == "case" {
            let match = rows.first { row in
                zip(title.dropFirst(), row).allSatisfy { value, pattern in
                    pattern == "*" || pattern.split(separator: ",").contains(value[...])
                }
            }
            let row = try #require(match)
            unused.remove(row)
            var replay = Replay(restart: title[3] == "unset" ? nil : RestartPolicy(title[3]))
            for line in recording[(index + 1)...].prefix(while: { $0[0] != "case" }) {
                replay.read(line)
            }
            #expect(replay.outcome == row.last, "\(title)")
            #expect(replay.starts == replay.recordedStarts, "\(title)")
        }
        #expect(unused.isEmpty, "add cases to record_bus.py, and run 'make bus-recordings'")
    }
}

/// The loop of electd-switch on a leader, without its I/O.
private struct Replay {
    private(set) var starts: Set<UnitName> = []
    private(set) var recordedStarts: Set<UnitName> = []

    private let service: UnitName = "app.service"
    private var systemd = ScriptedSystemd()
    private var seen = Observation()
    private var supervisor = Supervisor(holdLimit: .seconds(90))
    private var failures = UnitFailures(moveAfter: .seconds(4))
    private var wasInterrupted = false
    private var givesUp = false
    /// Nil from a signal until the next list, because the recording does not show the states then.
    private var nextTurn: Instant?

    init(restart: RestartPolicy?) {
        systemd.ownRestart[service] = restart
        seen.lease = LeaseTimes(stopAt: .never, killAt: .never, epoch: 1)
        seen.hold = .held
        seen.files.listed = [service]
    }

    private var statement: UnitReport.Statement? {
        seen.states.first { $0.unit == service }?.statement
    }

    var outcome: String {
        switch statement {
        case _ where givesUp: "moves"
        case .running: wasInterrupted ? "restarts" : "continues"
        case .stoppedByHand, .idle: "down"
        default: String(describing: statement)
        }
    }

    mutating func read(_ line: [String]) {
        let time = ScriptedSystemd.microseconds(line[0])
        let now = Instant.zero + .microseconds(time)
        // The replies that follow a list belong to the same turn.
        while line[1] != "get", let turn = nextTurn, turn <= now {
            step(at: turn)
            nextTurn = turn < now ? min(now, turn + .milliseconds(250)) : nil
        }
        switch line[1] {
        case "gate": seen.files.gates[.leader] = OpenGate(epoch: 1, since: time)
        case "connect":
            seen.receivesEventsSince = time
            systemd.tracker.recordConnection(stops: [])
        case "call": recordedStarts.insert(UnitName(line[3]))
        case "end": break
        default: systemd.read(Array(line.dropFirst()))
        }
        if line[1] == "list" { nextTurn = now }
    }

    private mutating func step(at now: Instant) {
        systemd.turn(seen.files, at: now)
        guard systemd.tracker.isCurrent else { return }
        seen.isCurrent = true
        seen.set = systemd.tracker.set
        seen.units = systemd.tracker.states
        for action in supervisor.step(seen, at: now) {
            switch action {
            case .note(let notes): seen.files.notes = notes
            case .start(let unit), .startAlone(let unit), .restart(let unit): starts.insert(unit)
            case .close(.leader): givesUp = true
            default: break
            }
        }
        if failures.step(seen, at: now) != nil { givesUp = true }
        if statement != .running { wasInterrupted = true }
    }
}
