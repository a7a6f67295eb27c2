// SPDX-License-Identifier: Apache-2.0

import JobTypes
import LongTests
import Paxos
import Testing

@testable import Election
@testable import Scenarios

/// n1 hands over just after a decree. n2 has the highest priority, and the defect of the column.
/// n3 comes next, and is healthy. Each cell names the host that must take over.
private let table = """
    cause     none  distant  hungDisk  dead  unready  noJob  lacksUnit  suspect  avoided
    transfer  n2    n2       n3        n3    n3       n3     n3         n3       n3
    drain     n2    n2       n3        n3    n3       n3     n3         n3       n3
    leave     n2    n2       n3        n3    n3       n3     n3         n3       n3
    sigterm   n2    n2       n3        n3    n3       n3     n3         n3       n3
    unready   n2    n2       n3        n3    n3       n3     n3         n3       n3
    misses    n2    n2       n3        n3    n3       n3     n3         n3       n3
    noJob     n2    n2       n3        n3    n3       n3     n2         n3       n3
    lostUnit  n2    n2       n3        n3    n3       n3     n3         n3       n3
    priority  n2    n2       n3        n3    n3       n3     n3         n3       n3
    """

private let rows = table.split(separator: "\n").map { $0.split(separator: " ").map(String.init) }
private let cells = rows.dropFirst().flatMap { row in
    row.indices.dropFirst().map { [row[0], rows[0][$0], row[$0]] }
}

@Suite("each cause of a hand-over against each kind of bad successor") struct SuccessorTableTests {
    private enum Trigger: String {
        case transfer, drain, leave, sigterm, unready, misses, noJob, lostUnit, priority
    }

    private enum Defect: String {
        case none, distant, hungDisk, dead, unready, noJob, lacksUnit, suspect, avoided
    }

    private let stage = Stage("cluster n1 n2 n3 n4 n5:witness")

    @Test("the best host takes over", arguments: cells.sampled(every: 7))
    func successor(cell: [String]) throws {
        let trigger = try #require(Trigger(rawValue: cell[0]))
        let defect = try #require(Defect(rawValue: cell[1]))
        for host in ["n1", "n2", "n3", "n4"] { stage.run("install \(host) a.service b.service") }
        ask("set n2 priority=200", "set n3 priority=150")
        playHistory(of: defect)
        prepare(trigger)
        inflict(defect)
        try #require(stage.leader == "n1")
        let epoch = try #require(stage.newest?.epoch)
        stage.run("ask n1 set n1 label=a", "advance 10ms")
        pull(trigger)
        stage.run("advance 1s")
        #expect(stage.leader == cell[2] && stage.newest?.epoch == epoch + 1)
    }

    private func ask(_ commands: String...) {
        for command in commands { stage.run("ask n1 \(command)", "advance 300ms") }
    }

    private func stallThreeTimes(_ host: String) {
        for _ in 0..<3 {
            stage.run("freeze \(host)", "advance 300ms", "resume \(host)", "advance 600ms")
        }
    }

    private func playHistory(of defect: Defect) {
        if defect == .suspect {
            ask("transfer n2")
            stallThreeTimes("n2")
        } else if defect == .avoided {
            ask("set preempt-after=100ms", "set preempt-after=0")
            stage.run("crash n2", "advance 1s", "start n2", "advance 1s")
        }
        ask("transfer n1")
    }

    /// A pause holds the move back until n2 has its defect.
    private func prepare(_ trigger: Trigger) {
        switch trigger {
        case .noJob:
            electWithoutTransfer()
            stage.updateJob(stage["n1"]) { $0.isIdle = true }
            stage.run("install n1", "advance 10s")
        case .lostUnit:
            stage.run("install n1 a.service")
            electWithoutTransfer()
            stage.run("advance 2s")
        case .priority: ask("pause 60s", "set preempt-after=100ms")
        case .transfer, .drain, .leave, .sigterm, .unready, .misses: break
        }
    }

    /// A leader that an operator has chosen keeps the job, whatever it lacks.
    private func electWithoutTransfer() {
        ask("drain n2", "drain n3", "transfer n4", "drain n4 --force")
        ask("pause 60s", "undrain n2", "undrain n3")
    }

    private func inflict(_ defect: Defect) {
        switch defect {
        case .distant: stage.run("far n2 20ms")
        case .hungDisk: stage.run("disk n2 slow")
        case .dead: stage.run("crash n2")
        case .unready: stage.run("unready n2")
        case .noJob: stage.run("install n2")
        case .lacksUnit: stage.run("install n2 a.service")
        case .none, .suspect, .avoided: break
        }
        stage.run("advance 300ms")
    }

    private func pull(_ trigger: Trigger) {
        switch trigger {
        case .transfer: ask("transfer")
        case .drain: ask("drain n1")
        case .leave: ask("remove n1 --force")
        case .sigterm: stage.run("stop n1")
        case .unready: stage.run("unready n1")
        case .misses: stallThreeTimes("n1")
        case .noJob, .lostUnit, .priority: ask("resume")
        }
    }
}
