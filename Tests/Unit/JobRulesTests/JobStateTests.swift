// SPDX-License-Identifier: Apache-2.0

import ElectTypes
import JobRules
import JobTypes
import Testing

@Suite struct JobStateTests {
    private let now = Instant.zero + .seconds(100)

    /// The state on a leader of epoch 7 with this report.
    private func state(_ report: String, _ change: (inout JobFacts) -> Void = { _ in }) -> JobState
    {
        var facts = JobFacts()
        facts.epoch = 7
        facts.report = UnitReport(text: report)
        facts.hasJob = report.hasPrefix("target")
        change(&facts)
        return JobState(facts, at: now)
    }

    private func open(_ lines: String...) -> String {
        (["target t 7"] + lines).joined(separator: "\n")
    }

    @Test("a failure outranks a stop, and a stop a start")
    func ranks() {
        let starts = "starting a"
        let stopped = "missing b inactive stopped"
        #expect(state(open("running a", "idle b")) == JobState(.running))
        #expect(
            state(open("running a no-process"))
                == JobState(.running, reason: JobReason(.other("a has left no process")))
        )
        #expect(state(open(starts)) == JobState(.starting, unit: "a"))
        #expect(state(open(starts, stopped)) == JobState(.stopped, unit: "b"))
        #expect(
            state(open(starts, stopped, "missing c restarting signal"))
                == JobState(.failed, unit: "c", reason: JobReason(.other("restarting: signal")))
        )
    }

    @Test("a refused container hides no failure of another unit, but outranks a stop")
    func refusal() {
        let refused: String = "idle a refused"
        let failure: JobState = state(open(refused, "missing c restarting signal"))
        #expect(failure.kind == .failed && failure.unit == "c")
        #expect(
            state(open("missing b inactive stopped", "starting c", refused))
                == JobState(.stopped, unit: "a", cause: .escapingContainer)
        )
    }

    @Test("a program that is slow to let go is named, and an aborted hand-over stays visible")
    func obstacles() {
        let blocked = state("") {
            $0.hasHolder = true
            $0.handsOver = true
            $0.slowHolders = "process 7 (app)"
        }
        #expect(blocked.kind == .stopping)
        #expect(blocked.reason.text == "hand-over; waiting for process 7 (app) to let go")
        func aborted(_ line: String) -> JobState {
            state(open(line)) { $0.abortedHandover = "why" }
        }
        var note = JobReason()
        note.abortedHandover = "why"
        #expect(aborted("running a") == JobState(.running, reason: note))
        #expect(aborted("starting a") == JobState(.starting, unit: "a", reason: note))
        #expect(
            aborted("missing a failed signal").reason.text == "signal; a hand-over was aborted: why"
        )
        #expect(aborted("stuck a").reason.cause == .cannotEnd)
    }

    @Test("a masked member and a finished task are not a running job")
    func nothingRuns() {
        var seen = Observation()
        var target = UnitFacts()
        var masked = UnitFacts()
        target.needs = ["a.service", "b.service"]
        masked.load = .masked
        seen.set = UnitSet([Side.leader.target: target, "a.service": masked])
        seen.files.gates[.leader] = OpenGate(epoch: 7, since: 0)
        seen.units["b.service"] = UnitState(active: .active, sub: .running, queuedJob: nil)
        let report = UnitReport(seen.targetLine + seen.states).text
        #expect(
            state(report)
                == JobState(.stopped, unit: "a.service", reason: JobReason(.masked))
        )
        seen.units = [:]
        seen.set = UnitSet([Side.leader.target: target, "a.service": masked, "b.service": masked])
        #expect(seen.targetLine.isEmpty)
        target.needs = []
        target.dependents = ["disabled.service"]
        seen.set = UnitSet([Side.leader.target: target])
        #expect(seen.targetLine.isEmpty)
        #expect(state(open("idle a")).kind == JobState.Kind.none)
        #expect(state(open("idle a")) { $0.hasHolder = true }.kind == .running)
    }

    @Test("units that ran for a follower, or in another epoch, are not the job")
    func staleReport() {
        #expect(state("target t\nrunning follow.service") == JobState(.starting))
        #expect(state("target t 6\nrunning a") == JobState(.starting))
        #expect(state("running follow.service") == JobState(.none))
        #expect(state(open("running a")) { $0.epoch = nil } == JobState(.starting))
    }

    @Test("a failure says when the job moves, and a time that no heartbeat can carry is ignored")
    func moves() {
        let failed = "missing a failed exit-code"
        #expect(state(open(failed, "failing a 5 9")).movesAt == Instant(nanoseconds: 9))
        #expect(state(open(failed, "failing a 5 0")).movesAt == nil)
        #expect(state(open(failed, "failing a 5 \(Int64.max)")).movesAt == nil)
        #expect(state(open(failed, "failing a 5 -1")).movesAt == nil)
        #expect(state(open("running a", "failing a 5 9")) == JobState(.running))
    }

    @Test("a unit that is not started for long has failed")
    func neverStarted() {
        let line = "missing a inactive not-started"
        #expect(state(open(line, "failing a \(now.nanoseconds) 0")).kind == .starting)
        #expect(state(open(line, "failing a 5 0", "starting b")).kind == .starting)
        #expect(
            state(open(line, "failing a 5 0"))
                == JobState(.failed, unit: "a", reason: JobReason(.other("not-started")))
        )
    }

    @Test("a stop names the unit that delays it, and is off only when nothing is left")
    func stops() {
        let ending = "target t ending\nstopping address is active\nstopping a is deactivating"
        #expect(
            state(ending) { $0.isOff = true }
                == JobState(.stopping, unit: "a", reason: JobReason(.other("jobs=off")))
        )
        #expect(state(ending) == JobState(.stopping, unit: "a"))
        #expect(state(ending + "\nstuck a waits").kind == .failed)
        #expect(state("target t") { $0.isOff = true } == JobState(.off))
        #expect(
            state("") {
                $0.isOff = true
                $0.hasHolder = true
            }.kind == .stopping
        )
        #expect(state("target t") { $0.handsOver = true }.kind == .stopping)
        #expect(state("target t") { $0.block = "no link" }.kind == .failed)
    }

    @Test("the report of a silent electd-switch proves nothing")
    func silent() {
        #expect(state(open("running a")) { $0.silence = "silent" }.kind == .unknown)
        #expect(
            state("") {
                $0.hasJob = true
                $0.silence = "silent"
            }.kind == .unknown
        )
    }

    @Test("without units, a program that holds the leadership is the job")
    func withoutUnits() {
        #expect(
            state("") {
                $0.hasHolder = true
                $0.jobExists = true
            }.kind == .running
        )
        #expect(state("") { $0.awaitsHolders = true }.kind == .unknown)
        // The hand-over of such a leader rests on this state.
        #expect(
            state("") {
                $0.jobExists = true
                $0.handsOver = true
            }.kind == .absent
        )
        #expect(state("") { $0.block = "no link" }.kind == .failed)
    }

    @Test("a long text is cut between two characters")
    func longText() {
        let state = JobState(.failed, reason: JobReason(.other(String(repeating: "ä", count: 200))))
        #expect(state.reason.text == String(repeating: "ä", count: 127))
    }
}
