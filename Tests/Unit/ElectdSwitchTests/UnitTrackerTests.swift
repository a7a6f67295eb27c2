// SPDX-License-Identifier: Apache-2.0

import ElectTypes
import JobRules
import JobTypes
import Testing

@testable import electd_switch

@Suite struct UnitTrackerTests {
    private var systemd = ScriptedSystemd()
    private var files = SwitchState()
    private var now = Instant.zero
    private let app: UnitName = "app.service"

    /// The second turn is the first periodic probe.
    init() {
        files.gates[.leader] = OpenGate(epoch: 1, since: 0)
        turn("get electd-leader.target Wants=[app.service]", "list app.service=active/running")
        turn()
    }

    @discardableResult
    private mutating func turn(
        _ lines: String...,
        after pause: TimeSpan = .milliseconds(200),
        delay: TimeSpan = .zero
    ) -> [UnitTracker.Query] {
        for line in lines { systemd.read(line.words) }
        now = now + pause
        return systemd.turn(files, at: now, delay: delay)
    }

    private var state: UnitState? { systemd.tracker.states[app] }

    @Test("without an event for its units, the tracker asks systemd only every five seconds")
    mutating func idle() {
        #expect(turn("unit other.service ActiveState=failed") == [.events])
        turn("list app.service=failed/failed")
        #expect(systemd.tracker.isCurrent && state?.active == .active)
        turn(after: .seconds(5))
        #expect(state?.active == .failed)
    }

    @Test("states that were read before a gate closed are not current")
    mutating func closedGate() {
        files.gates = [:]
        turn("list app.service=active/running/stop", after: .zero)
        #expect(systemd.tracker.isCurrent && state?.queuedJob == .stop)
    }

    @Test("the tracker lets systemd start the job before it asks again")
    mutating func afterStart() {
        systemd.tracker.recordRequest(.start, at: now)
        #expect(turn(after: .milliseconds(99)) == [.events])
        #expect(!systemd.tracker.isCurrent && systemd.tracker.hasWork)
        turn(after: .milliseconds(1))
        #expect(systemd.tracker.isCurrent)
    }

    @Test("a slow reload takes several turns, and no definition is read twice")
    mutating func slowReload() {
        let change = "get electd-leader.target Wants=[app.service,new.service]"
        var queries = turn("Reloading", change, delay: .milliseconds(30))
        #expect(!systemd.tracker.isCurrent && systemd.tracker.set.leader.units == [app])
        for _ in 0..<10 { queries += turn(delay: .milliseconds(30)) }
        #expect(systemd.tracker.isCurrent && systemd.tracker.set.leader.units.count == 2)
        #expect(queries.filter { $0 == .definition(of: app) }.count == 1)
    }

    @Test("a unit that systemd loads without a reload joins the job only if it stops with it")
    mutating func newcomer() {
        turn("get part.service PartOf=[app.service]", "JobNew part.service 1", "JobNew b.service 2")
        #expect(!systemd.tracker.isCurrent)
        turn()
        #expect(systemd.tracker.set.leader.units == [app, "part.service"])
    }

    @Test("a unit that systemd has unloaded runs until its last process is gone")
    mutating func leftovers() {
        systemd.kernel.withProcesses = [app]
        turn("unit app.service ActiveState=inactive", "list app.service=unloaded")
        #expect(state?.hasEnded == false)
        systemd.kernel.withProcesses = []
        turn()
        #expect(state?.hasEnded == true)
    }

    @Test(
        "a unit in an unknown state, or with an unknown job, has not ended",
        arguments: ["hibernating/asleep", "inactive/dead/migrate"]
    )
    mutating func unknownState(text: String) {
        turn("JobNew app.service 1", "list app.service=\(text)")
        #expect(state?.hasEnded == false && state?.active.isUp == false)
    }

    @Test("an unknown result is a failure, and keeps its name")
    mutating func unknownResult() {
        turn(
            "service app.service Result=overheated ExecMainCode=1 ExecMainExit@1",
            "list app.service=failed/failed"
        )
        #expect(state?.mainExit == .failure && state?.result.description == "overheated")
    }
}
