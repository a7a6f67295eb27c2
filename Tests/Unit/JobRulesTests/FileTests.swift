// SPDX-License-Identifier: Apache-2.0

import ElectTypes
import JobTypes
import Testing

@testable import JobRules

@Suite("the files between the processes") struct FileTests {
    private func check<Contents: FileContents & Equatable>(_ value: Contents, _ text: String) {
        #expect(value.text == text)
        #expect(Contents(text: text) == value)
    }

    @Test("the files keep their bytes, which the next release takes over under a running job")
    func bytes() {
        check(["a.service", "b.mount"], "a.service\nb.mount\n")
        check(OpenGate(epoch: 7, since: 123), "7 123\n")
        check(Marker.undone("f0"), "undone f0\n")
        check(Marker.begun, "")
        check(Marker.finished("f0"), "finished f0\n")
        check(JobBlock.stopping, "stopping\n")
        check(JobBlock.stopped, "")
        var note = UnitNote(gate: 5)
        note.hasRun = true
        note.end = .init(start: 6, kind: .stopped)
        note.cause = "c"
        check(
            ["a": UnitNote(gate: 5), "b": note],
            "a 5 false false - - \nb 5 true false 6 true c\n"
        )
        note.listeners = .init(start: 7, addresses: [])
        check(["b": note], "b 5 true false 6 true c listeners 7\n")
        note.cause = nil
        note.listeners = .init(start: 7, addresses: ["x", "y"])
        check(["b": note], "b 5 true false 6 true listeners 7 x y\n")
        #expect(SwitchProcess(id: 12).text == "12\n" && SwitchProcess(text: "12\n").id == 12)
        let names = [["handover"], ["handover", "stopping"], ["handover", "unattended"]]
        #expect(StopRequest.allCases.map(\.fileNames) == names)
        #expect(names.map { StopRequest(exists: $0.contains) } == StopRequest.allCases)
        #expect(StopRequest { _ in false } == nil)
    }

    @Test("each statement of the report keeps its line")
    func report() {
        let lines: [String: UnitReport.Statement] = [
            "target a": .target(.closed),
            "target a 7": .target(.open(epoch: 7)),
            "target a ending": .target(.ending),
            "running a": .running,
            "running a no-process": .runningWithoutProcess,
            "starting a": .starting,
            "idle a": .idle,
            "idle a masked": .masked,
            "idle a refused": .refused,
            "idle a skipped": .skipped,
            "missing a inactive stopped": .stoppedByHand,
            "missing a failed not-started": .notStarted(state: .failed),
            "missing a restarting signal": .failed(state: "restarting", reason: "signal"),
            "stopping a is deactivating": .stopping(.state(.deactivating)),
            "stopping a stops after another unit": .stopping(.awaitsOtherUnit),
            "stopping a is still mounted": .stopping(.mount),
            "stopping a has left processes": .stopping(.processes),
            "stopping a has left its address": .stopping(.address),
            "stopping a has a queued job": .stopping(.queuedJob),
            "failing a 5 0": .failing(since: Instant(nanoseconds: 5), movesAt: nil),
            "bad-fence a is masked": .finding(.badFence, detail: "is masked"),
        ]
        for (text, statement) in lines {
            check(UnitReport([.init("a", is: statement)]), text + "\n")
        }
    }

    @Test(
        "a verdict counts only if the guard has written it within two seconds",
        arguments: [GuardVerdict.ended, .killable]
    )
    func age(verdict: GuardVerdict) {
        var files = JobFiles()
        func counts(version: Int?, atSecond second: Int) -> Bool {
            files.updateUnits(
                listed: ["a"],
                isGateOpen: false,
                undemoted: nil,
                version: { $0 == verdict ? version : nil },
                at: .zero + .seconds(second)
            )
            return files.units == .stopping(["a"], verdict: verdict)
        }
        #expect(
            !counts(version: 900, atSecond: 0),
            "a file that was there before may be of any age"
        )
        #expect(!counts(version: 900, atSecond: 1))
        #expect(counts(version: 5, atSecond: 2), "the wall clock may be set back")
        #expect(counts(version: 5, atSecond: 3))
        #expect(!counts(version: 5, atSecond: 4), "the guard has died")
        #expect(!counts(version: 6, atSecond: 60), "the daemon has not looked for a minute")
        #expect(counts(version: 7, atSecond: 61))
        #expect(!counts(version: nil, atSecond: 61))
    }

    @Test("the leader units and the runs of timers are read as they were written")
    func members() {
        check(UnitReport([.init("a", is: .member(lastRun: nil))]), "member a\n")
        check(UnitReport([.init("a", is: .member(lastRun: 7))]), "member a 7\n")
        check(TimerRuns(times: ["b.timer": 1, "a.timer": 2]), "a.timer 2\nb.timer 1\n")
        #expect(TimerRuns(text: "a\nb -1\nc 3 more\n").times == ["c": 3])
    }

    @Test("the list and the gate decide the state of the units")
    func units() {
        var files = JobFiles()
        func units(_ listed: [UnitName]?, isOpen: Bool) -> JobFiles.Units {
            files.updateUnits(
                listed: listed,
                isGateOpen: isOpen,
                undemoted: ["b"],
                version: { _ in nil },
                at: .zero
            )
            return files.units
        }
        #expect(units(["a"], isOpen: true) == .running(["a"]))
        #expect(units([], isOpen: false) == .stopping([], undemoted: ["b"]))
        #expect(units(nil, isOpen: false) == .none)
        files.updateUnits(
            listed: [],
            isGateOpen: false,
            undemoted: [],
            version: { _ in nil },
            at: .zero
        )
        #expect(files.units == .stopping([], undemoted: [Side.leader.target]))
    }

    @Test("the generator says whether the job is installed only while the report may be old")
    func installed() {
        var files = JobFiles()
        func hasJob(_ text: String, isConnected: Bool = false, generator: Bool?) -> Bool {
            files.recordReport(
                UnitReport(text: text),
                isSwitchConnected: isConnected,
                generatorFoundJob: generator
            )
            #expect(files.report == UnitReport(text: text))
            return files.hasJob
        }
        let usual = "target electd-leader.target"
        #expect(hasJob("", generator: true) && !hasJob("", isConnected: true, generator: true))
        #expect(!hasJob(usual, generator: false) && hasJob(usual, generator: nil))
        files.units = .running(["a"])
        #expect(hasJob(usual, generator: false))
    }
}
