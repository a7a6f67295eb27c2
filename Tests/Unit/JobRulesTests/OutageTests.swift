// SPDX-License-Identifier: Apache-2.0

import ElectTypes
import JobTypes
import Testing

@testable import JobRules

@Suite("a unit that does not run on the leader")
struct OutageTests {
    private let job = Leader.job

    @Test("a crash is followed by a start unless the unit has its own rule, and always counts")
    func crash() {
        for rule in [nil, RestartPolicy.no, .other] {
            var host = Leader { $0[job]?.restart = rule }
            host.end()
            #expect(host.starts() == (rule == nil ? [.start(job)] : []))
            #expect(host.seen.failure == .init(.missing, "job.service", "failed signal"))
        }
    }

    @Test("RestartSec= and RestartPreventExitStatus= count without Restart=")
    func ownRules() {
        var host = Leader { $0[job]?.restartDelay = .seconds(5) }
        host.end()
        #expect(host.starts(within: 4) == [])
        #expect(host.starts(within: 0) == [.start(job)])
        host.seen.units[job]?.isRestartPrevented = true
        #expect(host.starts(within: 9) == [])
    }

    @Test("a clean exit is a stop, even if the stop command fails after it")
    func cleanExit() {
        var host = Leader()
        host.end(result: .exitCode)
        host.seen.units[job]?.mainExit = .clean
        #expect(host.starts() == [])
        #expect(host.detail == "inactive stopped")
    }

    @Test("a restart that failed with a dependency is made up for")
    func cancelledRestart() {
        var host = Leader { $0[job]?.restart = .always }
        host.end(as: .inactive)
        #expect(host.starts() == [.start(job)])
    }

    @Test(
        "a forking service has failed when it has lost its processes, but not if it never had any"
    )
    func forking() {
        var host = Leader { $0[job]?.isForking = true }
        host.seen.units[job]?.sub = .exited
        #expect(host.starts() == [])
        #expect(host.seen.failure == nil && host.detail == "no-process")
        host.seen.units[job]?.hadProcesses = true
        #expect(host.starts() == [], "a reload looks like this")
        host.seen.units[job]?.startAttemptedAt = 11_000_000
        #expect(host.starts() == [.restart(job)])

        // Once it was seen to run, a start that leaves no process has failed too.
        host.seen.units[job] = UnitState(active: .active, sub: .running, queuedJob: nil)
        #expect(host.starts() == [])
        host.seen.units[job]?.sub = .exited
        host.restartSwitch()
        #expect(host.starts() == [.restart(job)])
        #expect(host.seen.failure == .init(.missing, "job.service", "active no-process"))
    }

    @Test("a socket that lacks an address is reported, and restarted once its service is down")
    func changedSocket() {
        let socket: UnitName = "job.socket"
        var host = Leader {
            $0[Leader.target]?.needs.append(socket)
            $0[socket] = UnitFacts(dependents: ["on.service"])
            $0["on.service", default: UnitFacts()].triggeredBy = [socket]
        }
        func actions(_ sub: SubState, on addresses: Set<String>) -> [Supervisor.Action] {
            host.seen.units[socket]?.sub = sub
            host.seen.units[socket]?.listenAddresses = addresses
            return host.starts()
        }
        #expect(actions(.listening, on: ["a", "b"]) == [])
        #expect(actions(.listening, on: ["a"]) == [])
        #expect(actions(.running, on: ["b"]) == [])
        let report = UnitReport.Line(.missing, socket, "active not-listening")
        #expect(host.seen.states.contains(report))
        #expect(host.seen.failure == nil, "it does not count for MoveAfter=")
        let crash = UnitReport.Line(.missing, job, "failed signal")
        func state(_ lines: UnitReport.Line...) -> JobState {
            var facts = JobFacts()
            facts.epoch = 1
            facts.hasJob = true
            facts.report = UnitReport([.init("a.target", is: .target(.open(epoch: 1)))] + lines)
            return JobState(facts, at: .zero)
        }
        #expect(
            state(report)
                == JobState(.failed, unit: socket.text, reason: JobReason(.notListening))
        )
        #expect(state(report, crash).unit == job.text)
        #expect(actions(.listening, on: ["b"]) == [], "its service remains after its exit")
        host.seen.units["on.service"] = UnitState()
        host.restartSwitch()
        #expect(actions(.listening, on: ["a"]) == [.restart(socket)], "a reload has closed it")
        host.seen.units[socket]?.startAttemptedAt = 11_000_000
        #expect(actions(.listening, on: ["c"]) == [])
        #expect(!host.seen.states.contains(report))
        _ = actions(.running, on: [])
        #expect(host.seen.states.contains(report), "a typo has left no address")
        #expect(actions(.listening, on: ["c"]) == [.restart(socket)])
    }

    @Test(
        "of the masked units that are still active, only a service counts as running",
        arguments: ["more.socket", "more.path", "more.service"]
    )
    func maskedWhileActive(unit: UnitName) {
        var host = Leader {
            $0[Leader.target]?.needs.append(unit)
            $0[unit, default: UnitFacts()].load = .masked
        }
        host.seen.units[unit] = UnitState(active: .active, sub: .running)
        #expect(host.seen.states.contains(.init(unit, is: unit.isService ? .running : .masked)))
    }

    @Test("a stop counts even if the unit fails in it, also for the next electd-switch")
    func failedStop() {
        var host = Leader()
        host.end(result: .timeout)
        host.seen.units[job]?.stops.wasStopped = true
        #expect(host.starts() == [])
        host.restartSwitch()
        #expect(host.starts() == [])
        #expect(host.detail == "inactive stopped")
        #expect(host.seen.failure == nil)
        host.end(started: 30, at: 31)
        #expect(host.starts() == [.start(job)])
    }

    @Test("a stop outlasts a hand-over that is called off, but not its epoch")
    func calledOff() {
        for epoch: UInt64 in [7, 9] {
            var host = Leader { $0["all.service"]?.isPlaceholder = true }
            host.end(as: .inactive, result: .success)
            #expect(host.starts() == [])
            let groups = [Leader.target, "all.service"]
            let due = groups.map(
                epoch == 7 ? Supervisor.Action.startAlone : Supervisor.Action.start
            )
            #expect(host.abortHandover(epoch: epoch) == due)
            host.restartSwitch()
            #expect(host.starts(within: 0) == (epoch == 7 ? [] : [.start(job)]))
        }
    }

    @Test("jobs=on starts a unit that was stopped before jobs=off")
    func switchedOn() {
        var host = Leader()
        host.end(as: .inactive, result: .success)
        #expect(host.abortHandover(isJobAllowed: false).first == .start(Leader.target))
    }

    @Test("the first stop of a unit that ran before the gate opened counts, until it opens again")
    func firstStop() {
        var host = Leader()
        #expect(host.starts() == [])
        host.end(as: .inactive, result: .success, started: 5)
        host.restartSwitch()
        #expect(host.starts() == [])
        #expect(host.detail == "inactive stopped")
        host.seen.files.gates[.leader]?.since = 30_000_000
        #expect(host.starts(within: 0) == [.start(job)])
    }

    @Test("a unit that a crash has stopped through BindsTo= returns, even after a slow stop")
    func bound() {
        for isCrash in [true, false] {
            var host = Leader { facts in
                facts[job]?.dependsOn = ["middle.service"]
                facts["middle.service"] = UnitFacts(dependsOn: ["db.service"])
                facts["middle.service"]?.boundTo = ["db.service"]
            }
            host.end("db.service", at: 15)
            host.seen.units["db.service"]?.stops.wasStopped = !isCrash
            host.seen.units[job]?.queuedJob = .stop
            #expect(host.starts() == [])
            host.end(as: .inactive, result: .success)
            #expect(host.detail == (isCrash ? "inactive dependency" : "inactive stopped"))
            host.seen.units["db.service"] = UnitState(active: .active, queuedJob: nil)
            #expect(host.starts(within: 0) == (isCrash ? [.start(job)] : []))
        }
    }

    @Test(
        "a death by SIGTERM is a failure that only Restart=no and RestartPreventExitStatus= leave down"
    )
    func signal() {
        for (rule, isPrevented) in [
            (RestartPolicy.onFailure, false), (.no, false), (.always, true),
        ] {
            var host = Leader { $0[job]?.restart = rule }
            host.end(as: .inactive, result: .success)
            host.seen.units[job]?.mainExit = .signal
            host.seen.units[job]?.isRestartPrevented = isPrevented
            #expect(host.starts() == (rule == .onFailure ? [.start(job)] : []))
            #expect(host.seen.failure?.detail == "inactive signal")
        }
    }

    @Test(
        "an end that electd-switch has missed is left alone, unless it cannot have been a stop",
        arguments: [false, true]
    )
    func missed(isProved: Bool) {
        var host = Leader()
        host.end()
        host.seen.units[job]?.hasEndedItself = isProved
        host.seen.receivesEventsSince = 21_000_000
        #expect(host.starts() == (isProved ? [.start(job)] : []))
        #expect(host.detail == (isProved ? "failed signal" : "inactive unobserved"))
        #expect((host.seen.failure != nil) == isProved)
    }

    @Test(
        "a unit returns with its stopped dependency, unless it was then stopped itself",
        arguments: [false, true]
    )
    func stoppedDependency(isStoppedAgain: Bool) {
        var host = Leader { $0[job] = UnitFacts(dependsOn: ["db.service"]) }
        for unit in [job, "db.service"] {
            host.end(unit, result: .exitCode)
            host.seen.units[unit]?.stops.wasStopped = true
        }
        host.seen.units[job]?.stops.earlierStops = ["unrelated.service", "db.service"]
        #expect(host.starts() == [])
        host.restartSwitch()
        #expect(host.detail == "inactive stopped db.service" && host.seen.failure == nil)
        host.seen.units[job]?.stops = StopHistory()
        host.seen.units[job]?.stops.wasStoppedAgain = isStoppedAgain
        host.seen.units["db.service"] = UnitState(active: .active, queuedJob: nil)
        #expect(host.starts(within: 0) == (isStoppedAgain ? [] : [.start(job)]))
    }

    @Test("only a later stop of the target ends the wait for a dependency", arguments: [15, 25])
    func stoppedTarget(time: UInt64) {
        var host = Leader { $0[job] = UnitFacts(dependsOn: ["db.service"]) }
        for unit in [job, "db.service", Leader.target] {
            host.end(unit, at: unit == Leader.target ? time : 20)
            host.seen.units[unit]?.stops.wasStopped = true
        }
        host.seen.units[job]?.stops.earlierStops = ["db.service"]
        #expect(host.starts() == [])
        host.seen.units["db.service"] = UnitState(active: .active, queuedJob: nil)
        #expect(host.starts(within: 0) == (time < 20 ? [.start(job)] : []))
    }

    @Test("a failed unit is not restarted while that would undo the stop of its dependency")
    func stoppedRequirement() {
        var host = Leader {
            $0[job] = UnitFacts(dependsOn: ["db.service"], requires: ["db.service"])
        }
        host.end()
        host.end("db.service")
        #expect(host.starts() == [.start(job)])
        host.seen.units["db.service"]?.stops.wasStopped = true
        #expect(host.starts() == [] && host.seen.failure == nil)
    }

    @Test(
        "a dependency that has finished, or is no longer needed, excuses no crash",
        arguments: [false, true]
    )
    func finishedRequirement(isUnneeded: Bool) {
        var host = Leader {
            $0[job] = UnitFacts(dependsOn: ["db.service"], requires: ["db.service"])
            $0["db.service", default: UnitFacts()].stopsWhenUnneeded = isUnneeded
        }
        host.end()
        host.end("db.service", as: .inactive, result: .success)
        host.seen.units["db.service"]?.stops.wasStopped = isUnneeded
        host.seen.units["db.service"]?.hasEndedItself = !isUnneeded
        #expect(host.starts() == [.start(job)] && host.seen.failure?.unit == job)
    }

    @Test(
        "a skipped service has failed if only an address, a mount, a task or its own socket is left"
    )
    func skippedAlone() {
        let others: [UnitName] = [
            "electd-address@10.0.0.9-24.service", "a.mount", "task.service", "job.socket",
            "job.timer", "b.socket",
            "b.service",
        ]
        let failing = others.filter { other in
            var host = Leader {
                $0 = [
                    Leader.target: UnitFacts(needs: [job, other]),
                    other: UnitFacts(isOneshot: other == "task.service"),
                ]
                $0[job] = UnitFacts(triggeredBy: ["job.socket", "job.timer"])
            }
            host.end(as: .inactive, result: .success)
            host.seen.units[job]?.refusal = .condition
            if other == "task.service" {
                #expect(host.seen.failure == nil, "the task is still at work")
                host.end(other, as: .inactive, result: .success)
            }
            return host.seen.failure != nil
        }
        #expect(failing == Array(others.prefix(4)))
    }

    @Test(
        "a skipped instance is reported, but not the skipped helper of a service",
        arguments: [false, true],
        [[], ["b.service"]]
    )
    func skippedHelper(isOneshot: Bool, required: [UnitName]) {
        var host = Leader {
            $0[Leader.target] = UnitFacts(needs: ["all.service", "b.service"])
            $0["b.service"] = UnitFacts()
            $0["all.service"]?.isOneshot = isOneshot
            $0["all.service"]?.requires = required
        }
        host.end(as: .inactive, result: .success)
        host.seen.units[job]?.refusal = .condition
        #expect(
            host.seen.states.contains(
                .init(job, is: isOneshot && required.isEmpty ? .skipped : .skippedHelper)
            )
        )
    }

    @Test(
        "a reload of a dependency does not undo an administrator's stop",
        arguments: [ActiveState.reloading, .refreshing, .other("new")]
    )
    func reloadingDependency(state: ActiveState) {
        var host = Leader {
            $0[job]?.dependsOn = ["db.service"]
            $0[job]?.boundTo = ["db.service"]
        }
        host.seen.units["db.service"] = UnitState(active: state)
        host.end(as: .inactive, result: .success)
        host.seen.units[job]?.stops.wasStopped = true
        #expect(host.starts() == [])
        host.seen.units["db.service"]?.active = .active
        #expect(host.starts() == [])
        #expect(host.detail == "inactive stopped")
    }

    @Test("reset-failed does not turn a crash into a stop")
    func reset() {
        var host = Leader()
        host.end()
        #expect(host.starts(within: 0) == [])
        host.end(as: .inactive, result: .success)
        #expect(host.starts(within: 0) == [.start(job)])
    }

    @Test(
        "a failed assertion is a failure, and so is a condition that skips the restart after a crash"
    )
    func refused() {
        for (refusal, hasCrashed, detail) in [
            (UnitState.Refusal.assertion, false, "inactive assertion"),
            (.condition, true, "inactive condition"), (.condition, false, "skipped-helper"),
        ] {
            var host = Leader()
            _ = host.starts()
            host.end(as: .inactive, result: hasCrashed ? .signal : .success)
            host.seen.units[job]?.refusal = refusal
            #expect(host.detail == detail)
        }
    }

    @Test("with Restart=no, the processes of a script may end")
    func scriptWithoutRestart() {
        var host = Leader {
            $0[job]?.isForking = true; $0[job]?.restart = .no
        }
        host.seen.units[job]?.sub = .exited
        host.seen.units[job]?.hadProcesses = true
        #expect(host.seen.failure == nil)
    }

    @Test("with BindsTo= in the target all starts again after a crash, but not after a stop")
    func boundTarget() {
        for isCrash in [true, false] {
            var host = Leader { facts in
                facts[Leader.target] = UnitFacts(dependsOn: [job], needs: [job])
                facts[Leader.target]?.boundTo = [job]
                facts[job]?.restart = .always
            }
            host.end(as: .inactive, at: isCrash ? 20 : 21)
            host.end(Leader.target, as: .inactive, result: .success)
            host.seen.units[Leader.target]?.leftAt += 1
            for unit in [job, Leader.target] { host.seen.units[unit]?.stops.wasStopped = true }
            #expect(host.starts() == (isCrash ? [.start(job)] : []))
            host.seen.units[job] = UnitState(active: .active, queuedJob: nil)
            #expect(host.starts(within: 0) == (isCrash ? [.startAlone(Leader.target)] : []))
        }
    }
}
