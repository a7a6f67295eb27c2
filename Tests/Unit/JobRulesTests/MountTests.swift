// SPDX-License-Identifier: Apache-2.0

import ElectTypes
import JobTypes
import Testing

@testable import JobRules

@Suite("a service that waits for the leader's mount")
struct MountTests {
    private let mount: UnitName = "srv-app-data.mount"

    /// A leader whose service has not started, because the mount was missing.
    private func refusedLeader(load: LoadState = .loaded) -> Leader {
        var service = UnitFacts(dependsOn: [mount], after: [mount])
        service.assertedMounts = [mount]
        var disk = UnitFacts()
        disk.load = load
        var host = Leader(members: [Leader.job: service, mount: disk])
        host.end(as: .inactive, result: .success)
        host[Leader.job].refusal = .assertion
        host[mount] = UnitState()
        return host
    }

    private func state(of host: Leader) -> JobState {
        var facts = JobFacts()
        facts.epoch = 7
        facts.hasJob = true
        facts.report = UnitReport(text: UnitReport(host.seen.targetLine + host.seen.states).text)
        return JobState(facts, at: .zero)
    }

    @Test("the mount is named while it fails and while it is retried, and the service follows it")
    func failingMount() {
        var host: Leader = refusedLeader()
        host.end(mount, result: .exitCode)
        #expect(state(of: host).kind == .failed && state(of: host).unit == mount.text)
        #expect(host.starts() == [.start(mount)])
        host[mount] = UnitState(active: .activating, sub: .dead, queuedJob: .start)
        #expect(state(of: host) == JobState(.starting, unit: mount.text))
        #expect(host.starts().isEmpty)
        host[mount] = UnitState(active: .active, startAttemptedAt: 30_000_000)
        #expect(host.seen.failure == nil && host.starts(within: 0) == [.start(Leader.job)])
        // Another assertion must be the cause if the service is refused again.
        host[Leader.job].startAttemptedAt = 31_000_000
        #expect(host.seen.failure?.unit == Leader.job)
    }

    @Test("an attempt to start the service does not turn a stop of the mount into a failure")
    func stoppedMount() {
        var host: Leader = refusedLeader()
        host.stop(mount)
        #expect(state(of: host) == JobState(.stopped, unit: mount.text))
        #expect(host.seen.failure == nil && host.starts().isEmpty)
    }

    @Test("a mount that its condition skips has failed, because no service can run")
    func skippedMount() {
        var host: Leader = refusedLeader()
        host.end(mount, as: .inactive, result: .success)
        host[mount].refusal = .condition
        #expect(host.seen.failure?.unit == mount)
    }

    @Test("a name that matches no mount is explained")
    func misspeltMount() {
        let job: JobState = state(of: refusedLeader(load: .notFound))
        #expect(job.kind == .failed && job.unit == mount.text)
        #expect(
            job.reason.text == "not-found: /etc/fstab has no line for /srv/app/data, "
                + #"and a hyphen in a path is written \x2d"#
        )
    }

    @Test("an idle automount is no stop, but its failure counts")
    func idleAutomount() {
        var host = Leader(members: [Leader.job: UnitFacts(), mount: UnitFacts()])
        host.stop(mount)
        #expect(state(of: host).kind == .stopped)
        host[mount.automount] = UnitState(active: .active)
        #expect(state(of: host) == JobState(.running) && host.starts().isEmpty)
        host[mount] = UnitState(active: .deactivating, sub: .dead, queuedJob: .stop)
        #expect(state(of: host) == JobState(.running))
        host.end(mount, result: .exitCode, started: 30, at: 31)
        #expect(host.seen.failure?.unit == mount)
    }

    @Test(
        "a unit's name gives its mount point",
        arguments: [
            ("-.mount", "/"), ("srv-data.mount", "/srv/data"),
            (#"srv-my\x2ddata\x20\xc3\xa4.mount"#, "/srv/my-data ä"), (#"a\x.mount"#, #"/a\x"#),
        ]
    )
    func mountPoint(name: String, path: String) { #expect(UnitName(name).mountPoint == path) }
}
