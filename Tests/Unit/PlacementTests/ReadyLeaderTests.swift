// SPDX-License-Identifier: Apache-2.0

import Election
import JobTypes
import Testing

@testable import Placement

private let service = HostReport.service
private let address = HostReport.address

@Suite("a leader that lacks the job") struct NoJobTests {
    private let elected = ThreeHosts {
        $0.a.install()
        $0.leader.job.state = JobState(.absent)
    }

    @Test("it hands over to the best host with the job, unless an operator has chosen it")
    func successor() {
        #expect(elected.move == "b no job")
        #expect(elected.with { $0.b.fail() }.move == "c no job")
        #expect(
            elected.with { $0.b.failedHandovers = 1 }.with { $0.leader.ledFor = .zero }.move
                == "c no job"
        )
        #expect(elected.with { $0.elect(\.a, by: .transfer) }.move == nil)
    }

    @Test("a host that is not known to have the service does not get the job")
    func unknownUnits() {
        var hosts = elected.with { $0.c.fail() }
        #expect(hosts.with { $0.b.install(address) }.move == "c no job")
        #expect(hosts.with { $0.b.hideUnits(hasJob: nil) }.move == "c no job")
        #expect(hosts.with { $0.b.hideUnits(hasJob: true) }.move == "b no job")
        hosts.a.install(address)
        hosts.b.units = []
        #expect(hosts.move == "c no job")
    }

    @Test("the hand-over goes on while an address stops, but a program that works keeps the job")
    func state() {
        #expect(elected.with { $0.leader.job.state = JobState(.running) }.move == nil)
        var hosts = elected.with { $0.leader.job.state = JobState(.stopping) }
        #expect(hosts.move == nil)
        hosts.a.install(address)
        #expect(hosts.move == "b no job")
        #expect(hosts.with { $0.leader.job.state = JobState(.running) }.move == nil)
    }

    @Test("it hands over although the leader before it lacked the service too")
    func nothingLost() {
        var hosts = ThreeHosts {
            $0.a.install(address)
            $0.c.install(address)
            $0.elect(\.c, by: .transfer)
            $0.elect(\.a)
        }
        hosts.leader.job.state = JobState(.stopping)
        #expect(hosts.move == "b no job")
    }

    @Test("after its units were removed, it hands over once nothing has run for 10 s")
    func removed() {
        var hosts = ThreeHosts()
        hosts.a.install()
        hosts.update()
        hosts.leader.job.state = JobState(.absent)
        hosts.leader.job.isIdle = true
        hosts.leader.stateAge = .seconds(10)
        #expect(hosts.move == "b no job")
        #expect(hosts.with { $0.leader.stateAge = .seconds(9) }.move == nil)
        #expect(hosts.with { $0.leader.job.isIdle = false }.move == nil)
        #expect(hosts.with { $0.a.install(address) }.move == nil)
    }
}

@Suite("a leader that has lost a unit") struct LostUnitMoveTests {
    /// `b` had the whole job until `a` was elected.
    private static func hosts(lost: String = "report.timer", own: String = service) -> ThreeHosts {
        ThreeHosts {
            $0.a.install(own)
            $0.b.install(own, lost)
            $0.c.install(own)
            $0.elect(\.b)
            $0.elect(\.a)
        }
    }

    @Test("the job returns to a complete host that has been ready for 2 s")
    func returns() {
        let hosts = Self.hosts()
        #expect(hosts.move == "b lost unit")
        #expect(hosts.with { $0.b.fail() }.move == nil)
        #expect(hosts.with { $0.b.readyFor = .seconds(1) }.move == nil)
        let abort = Avoidance(hosts.a.id, .abortedStop, after: nil, at: .zero)
        #expect(hosts.with { $0.leader.abortedStop = abort }.move == nil)
        #expect(hosts.with { $0.a.install(service, "own.service") }.move == nil)
        #expect(hosts.with { $0.a.units = [] }.move == nil)
        #expect(hosts.with { $0.a.install(service, "report.timer") }.move == nil)
    }

    @Test(
        "a job that is or may be stopped on purpose stays",
        arguments: [JobState.Kind.stopped, .unknown]
    )
    func stopped(kind: JobState.Kind) {
        #expect(Self.hosts().with { $0.leader.job.state = JobState(kind) }.move == nil)
    }

    @Test("only a job without clients goes to a suspect or avoided host", arguments: [false, true])
    func distrusted(isSuspect: Bool) {
        func move(_ hosts: ThreeHosts) -> String? {
            hosts.with { $0.distrustB(asSuspect: isSuspect) }.move
        }
        #expect(move(Self.hosts()) == nil)
        #expect(move(Self.hosts(lost: service, own: "report.timer")) == "b lost unit")
        #expect(move(Self.hosts(lost: address)) == "b lost unit")
        #expect(move(Self.hosts(lost: service, own: "data.mount")) == "b lost unit")
        #expect(Self.hosts(lost: "data.mount", own: address).move == "b lost unit")
        #expect(move(Self.hosts(lost: "data.mount", own: address)) == nil)
        var withAddress = Self.hosts()
        withAddress.a.install(service, address)
        withAddress.b.install(service, address, "report.timer")
        #expect(move(withAddress) == nil)
    }
}

@Suite("a leader with a lower priority") struct PriorityTests {
    private let hosts = ThreeHosts {
        $0.b.priority = 1
        $0.leader.preemptAfter = .seconds(10)
    }

    @Test("it hands over to a host that has the job, and has been ready for PreemptAfter=")
    func steady() {
        #expect(hosts.move == "b priority")
        #expect(hosts.with { $0.b.priority = 0 }.move == nil)
        #expect(hosts.with { $0.b.readyFor = .seconds(9) }.move == nil)
        #expect(hosts.with { $0.b.install() }.move == nil)
    }

    @Test("it waits while a unit is stopped by hand, but not for a masked one")
    func stoppedUnit() {
        var hosts = hosts.with { $0.leader.job.state = JobState(.stopped, cause: .masked) }
        #expect(hosts.move == "b priority" && hosts.delay == nil)
        hosts.leader.job.hasStoppedUnit = true
        #expect(hosts.move == nil && hosts.delay == .stoppedUnit)
        #expect(hosts.with { $0.fail() }.move == "b unready")
    }

    @Test("it waits for a suspect or avoided host, whatever the job is", arguments: [false, true])
    func distrusted(isSuspect: Bool) {
        var hosts = hosts.with { $0.distrustB(asSuspect: isSuspect) }
        #expect(hosts.move == nil && hosts.delay == (isSuspect ? .suspect : .election))
        for host in [\ThreeHosts.a, \.b, \.c] { hosts[keyPath: host].install(address) }
        #expect(hosts.move == nil)
        for host in [\ThreeHosts.a, \.b, \.c] { hosts[keyPath: host].install() }
        #expect(hosts.move == nil)
    }

    @Test("it stays if the job would have to move on to a host with the lost unit")
    func lostUnit() {
        var hosts = hosts
        hosts.a.install(service, address)
        #expect(hosts.move == nil && hosts.delay == .missingUnit)
        #expect(hosts.with { $0.a.isDrained = true }.move == "b priority")
    }
}
