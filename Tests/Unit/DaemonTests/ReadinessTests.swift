// SPDX-License-Identifier: Apache-2.0

import Config
import ElectTypes
import JobTypes
import Testing

@testable import JobRules

@Suite struct ReadinessTests {
    private final class Host {
        var readiness = Readiness()
        var now = Instant.zero
        var leads: Bool
        var reasons: [String] { readiness.reasons.map(\.text) }

        init(_ lines: String, leads: Bool = false) throws {
            self.leads = leads
            let text = "[Cluster]\nName=prod\n[Ready]\n\(lines)"
            let settings = try Configuration(text: text, hostName: "db1").ready
            readiness.configure(settings, isWorking: leads, at: now)
            pass(0)
        }

        func pass(_ milliseconds: Int) {
            now = now + .milliseconds(milliseconds)
            readiness.update(JobControl.Facts(), staysLeader: leads, at: now)
        }

        func state(
            _ name: String,
            _ isReady: Bool,
            for time: UInt64? = nil,
            from connection: UInt64 = 1
        ) {
            let failure = isReady ? nil : "a b"
            let time = time.map(TimeSpan.milliseconds)
            readiness.record(name, failure: failure, for: time, from: connection, at: now)
            pass(0)
        }

        func exit() {
            readiness.close(1)
            pass(0)
        }

        /// Fails once, and returns the seconds until the host is ready again.
        func relapse() -> Int {
            state("app", false)
            state("app", true)
            var seconds = 0
            while !reasons.isEmpty, seconds < 1000 {
                pass(1000)
                seconds += 1
            }
            return seconds
        }
    }

    @Test("a statement ends with its time, or else with its connection")
    func ends() throws {
        let host = try Host("Program=app\nLink=eth1")
        #expect(host.reasons.count == 2)
        host.state("app", true)
        host.state("Link=eth1", true, for: 500)
        #expect(host.reasons.isEmpty && host.readiness.deadline == host.now + .milliseconds(500))
        host.readiness.close(1)
        host.pass(499)
        #expect(host.reasons == ["Program=app: no such program has reported"])
        host.pass(1)
        #expect(host.reasons.last == "Link=eth1: no result from 'electctl check'")
    }

    @Test("one ready process of a name is enough")
    func several() throws {
        let host = try Host("Program=app")
        host.state("app", true)
        host.state("app", false, from: 2)
        #expect(host.reasons.isEmpty)
        host.state("app", false)
        #expect(host.reasons == ["Program=app: a b"])
    }

    @Test("only listed names count, and only those of programs are open to every client")
    func names() throws {
        let host = try Host("Program=app\nLink=eth1", leads: true)
        host.state("other", false)
        #expect(host.reasons.isEmpty)
        #expect(
            ["app", "Link=eth1", "electd:switch"].filter(host.readiness.allowsUnprivilegedReport)
                == ["app"]
        )
    }

    @Test("each relapse doubles the wait, until ten quiet minutes have passed")
    func relapses() throws {
        let host = try Host("Program=app")
        host.state("app", true)
        #expect((1...7).map { _ in host.relapse() } == [2, 4, 8, 16, 32, 60, 60])
        host.pass(600_000)
        #expect(host.relapse() == 2)
        host.leads = true
        #expect(host.relapse() == 0)
    }

    @Test("restarts on a standby neither add to the wait nor reset it", arguments: [false, true])
    func restarts(warmsUp: Bool) throws {
        let host = try Host("Program=app")
        host.state("app", true)
        #expect(host.relapse() == 2)
        for _ in 1...10 {
            host.exit()
            if warmsUp { host.state("app", false) }
            #expect(!host.reasons.isEmpty && host.readiness.failures.checks == ["Program=app 1"])
            host.state("app", true)
            #expect(host.reasons.isEmpty && host.readiness.failures == Failures())
        }
        #expect(host.relapse() == 4)
    }

    @Test("an exit on the leader is a failure, and a later restart does not change its wait")
    func crash() throws {
        let host = try Host("Program=app", leads: true)
        host.state("app", true)
        host.exit()
        host.leads = false
        host.pass(5000)
        host.state("app", true)
        host.pass(1000)
        host.exit()
        host.state("app", true)
        host.pass(999)
        #expect(!host.reasons.isEmpty)
        host.pass(1)
        #expect(host.reasons.isEmpty)
    }

    @Test("a check that fails while a program restarts still counts")
    func failureDuringRestart() throws {
        let host = try Host("Program=app\nLink=eth1")
        host.state("Link=eth1", true, from: 2)
        host.state("app", true)
        host.exit()
        for isReady in [false, true] { host.state("Link=eth1", isReady, from: 2) }
        host.state("app", true)
        #expect(host.reasons == ["it has just recovered, and must stay well for 2 s"])
    }

    @Test("a restarted leader waits three seconds for its programs")
    func grace() throws {
        let host = try Host("Program=app\nStrict=yes", leads: true)
        host.pass(2999)
        #expect(host.reasons.isEmpty && !host.readiness.isBlocked)
        host.pass(1)
        #expect(host.readiness.isBlocked)
    }

    @Test("electd-switch makes a host unready without a condition, and does not block the jobs")
    func own() throws {
        let host = try Host("Strict=yes")
        host.state("electd:switch", false)
        #expect(host.reasons == ["a b"] && !host.readiness.isBlocked)
    }

    @Test("a hand-over names the check that has failed, even if that has recovered meanwhile")
    func causeOutlastsRecovery() throws {
        let host = try Host("Program=app")
        for isReady in [true, false, true] { host.state("app", isReady) }
        #expect(host.reasons.first?.contains("just recovered") == true)
        #expect(host.readiness.cause?.text == "Program=app: a b")
        host.pass(2000)
        #expect(host.readiness.cause == nil)
    }
}
