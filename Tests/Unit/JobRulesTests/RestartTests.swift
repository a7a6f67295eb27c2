// SPDX-License-Identifier: Apache-2.0

import ElectTypes
import JobTypes
import Testing

@testable import JobRules

@Suite("whether electd-switch starts a unit that is down")
struct RestartTests {
    private let job = Leader.job
    private let db = Leader.db
    private let target = Leader.target

    @Test("a masked unit is not restarted, nor is one whose start is already queued")
    func pointless() {
        let masked = Leader { $0[job]?.load = .masked }.with { $0.end() }
        #expect(!masked.isRestarted)
        var host = Leader()
        host.end()
        host.saveNotes()
        host[job] = UnitState(queuedJob: .start)
        #expect(!host.isRestarted)
        #expect(host.seen.dueNotes[job]?.end?.kind == .failed, "the start may still be cancelled")
    }

    @Test("a refused start is tried again even with Restart=no")
    func refused() {
        var host = Leader { $0[job]?.restart = .no }
        host.end()
        host[job].refusal = .assertion
        #expect(host.isRestarted)
    }

    @Test("a unit that requires a refused container waits for it, and does not move the job")
    func refusedContainer() {
        var host = Leader(requiring: db) { $0[db]?.isRefused = true }
        host[db] = UnitState()
        host[job] = UnitState()
        #expect(host.reason == .awaits(dependency: db) && !host.isRestarted)
        #expect(host.seen.failure == nil)
    }

    @Test("a restart that systemd has abandoned is made up for, unless that may have been a stop")
    func abandoned() {
        for (policy, result) in [(RestartPolicy.onFailure, UnitResult.signal), (.always, .success)]
        {
            var host = Leader { $0[job]?.restart = policy }
            host.end(as: .inactive, result: result)
            host[job].hasEndedItself = true
            #expect(host.isRestarted)
            host.seen.receivesEventsSince = 21_000_000
            #expect(host.reason == .unobserved)
        }
    }

    @Test("a start that has failed for lack of a dependency overrides an earlier stop")
    func interrupted() {
        var host = Leader()
        host.stop()
        host.saveNotes()
        host[job].stops = StopHistory()
        host[job].stops.lostDependency = true
        #expect(host.reason == .interrupted && host.isRestarted)
    }

    @Test("an elapsed timer has finished, but a failed timer or task and a lost mount have not")
    func finished() {
        func reason(_ unit: UnitName, _ active: ActiveState) -> DownReason? {
            var host = Leader(members: [unit: UnitFacts(isOneshot: unit.isService)])
            host.end(unit, as: active, result: active == .failed ? .exitCode : .success)
            host[unit].mainExit = nil
            return host.seen.downReason(of: unit, .leader)
        }
        #expect(reason("a.timer", .inactive) == .stopped)
        #expect(reason("a.timer", .failed) == .failed)
        #expect(reason("a.mount", .inactive) == .failed)
        #expect(reason(job, .failed) == .failed)
    }

    @Test("a crashed unit waits for a requirement that an administrator may have stopped")
    func stoppedRequirement() {
        let host = Leader(requiring: db).with { $0.end() }
        let stopped = host.with { $0.stop(db) }
        let stoppedAfterCrash = stopped.with {
            $0[db].mainExit = .signal
            $0[db].hasEndedItself = true
        }
        let unobserved = host.with {
            $0.end(db, at: 12)
            $0.seen.receivesEventsSince = 15_000_000
        }
        let exitedLeaderUnit = Leader(requiring: db) { $0[target]?.needs.append(db) }.with {
            $0.end()
            $0.end(db, as: .inactive, result: .success)
            $0[db].hasEndedItself = true
        }
        for variant in [stopped, stoppedAfterCrash, unobserved, exitedLeaderUnit] {
            #expect(variant.reason == .awaits(dependency: db))
        }
        #expect(stopped.with { $0.stop() }.reason == .stopped)
    }

    @Test("a required task or system target never keeps a crashed unit down")
    func passiveRequirement() {
        for unit in [db, "network.target"] {
            var host = Leader(requiring: unit) { $0[db]?.isOneshot = true }
            host.end()
            host.stop(unit)
            #expect(host.isRestarted)
        }
    }

    @Test("a unit does not return while its dependency is still about to stop")
    func queuedStopOfDependency() {
        var host = Leader(requiring: db)
        host.stop(after: [db])
        #expect(host.isRestarted)
        host[db].queuedJob = .stop
        #expect(!host.isRestarted)
    }

    @Test("a skipped unit has not failed if another one can do the work, or nothing has to run")
    func skipped() {
        func host(beside other: UnitFacts) -> Leader {
            Leader(members: [job: UnitFacts(isOneshot: other.isOneshot), db: other]).with {
                $0.end(db)
                // The result is left over from before the gate opened.
                $0.end(as: .inactive)
                $0[job].refusal = .condition
            }
        }
        var missing = UnitFacts()
        missing.load = .notFound
        #expect(host(beside: UnitFacts()).reason == .skipped)
        #expect(host(beside: UnitFacts(isOneshot: true)).reason == .skipped)
        #expect(host(beside: missing).reason == .failed)
        #expect(host(beside: missing).with { $0.stop(target) }.reason == .skipped)
    }

    @Test("a follower unit may be skipped, and is not started during a shutdown")
    func follower() {
        var host = Leader { $0 = [Side.follower.target: UnitFacts(needs: [job])] }
        host.seen.lease = nil
        host.seen.files = SwitchState()
        host.seen.files.gates[.follower] = OpenGate(epoch: 0, since: 10_000_000)
        var stopping = host.with { $0[Observation.shutdown].queuedJob = .start }
        #expect(host.starts(within: 0) == [.start(job)])
        #expect(stopping.starts() == [])
        host.end(as: .inactive, result: .success)
        host[job].refusal = .condition
        #expect(host.seen.downReason(of: job, .follower) == .skipped)
    }

    @Test("only a forking service is expected to keep its processes")
    func processes() {
        var oneshot = Leader()
        #expect(oneshot.seen.dueNotes[job]?.isDaemon == false)
        oneshot[job].sub = .exited
        oneshot[job].hadProcesses = true
        #expect(oneshot.reason == nil)

        var script = Leader { $0[job]?.isForking = true }
        script[job] = oneshot[job]
        #expect(script.with { $0[job].hasProcesses = true }.reason == nil)
        script.saveNotes()
        script.end(as: .inactive, result: .success, started: 0)
        #expect(script.reason == .failed, "it had lost its daemon before this clean exit")
    }

    @Test("a socket with an added address is restarted only while nothing uses it")
    func addedAddress() {
        let socket: UnitName = "job.socket"
        var host = Leader(members: [
            socket: UnitFacts(dependents: [job]), job: UnitFacts(triggeredBy: [socket]),
        ])
        host[socket].startAttemptedAt = 11_000_000
        host[socket].listenAddresses = ["a"]
        host.saveNotes()
        host[socket].listenAddresses = ["a", "b"]
        host[job] = UnitState(active: .activating, sub: .autoRestart)
        #expect(host.starts() == [])
        host[socket].sub = .listening
        let actions = host.step() + host.step(after: .seconds(1))
        #expect(
            actions == [
                .warn("job.socket does not listen on its new address: restarting it"),
                .restart(socket),
            ]
        )
        host.stop(socket)
        #expect(host.seen.downReason(of: socket, .leader) == .stopped)
    }

    @Test("a target that was never started is started at once, and then once a second")
    func retries() {
        var host = Leader(members: ["a.mount": UnitFacts()])
        _ = host.step()
        host[target] = UnitState()
        let attempts = (0..<15).filter { _ in host.step().contains(.start(target)) }
        #expect(attempts == [0, 10])
    }

    @Test("adding a unit to the target does not cancel its queued stop")
    func newMember() {
        var host = Leader()
        _ = host.step()
        host.seen.set = Leader { $0[target]?.needs.append(job) }.seen.set
        host[job].queuedJob = .stop
        #expect(host.starts() == [])
    }
}
