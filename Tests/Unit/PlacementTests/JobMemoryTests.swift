// SPDX-License-Identifier: Apache-2.0

import Election
import JobTypes
import Paxos
import Testing

@testable import Placement

private let service = HostReport.service
private let address = HostReport.address

@Suite("what a host remembers of the job") struct JobMemoryTests {
    /// `b` has the address too, and `c` has not been heard yet.
    private static func prepare(_ hosts: inout ThreeHosts) {
        hosts.b.install(service, address)
        hosts.c.hideUnits(hasJob: nil)
    }

    /// `b` has led before `a`.
    private static func afterFailover(by origin: JobMemory.Origin = .failover) -> ThreeHosts {
        ThreeHosts {
            prepare(&$0)
            $0.elect(\.b)
            $0.elect(\.a, by: origin)
        }
    }

    private func lost(_ start: ThreeHosts, _ change: (inout ThreeHosts) -> Void = { _ in })
        -> [String]
    {
        var hosts = start.with(change)
        hosts.update()
        return hosts.leader.memory.lostUnits.map(\.name)
    }

    @Test("a unit is lost until the leader has it, or its owner has removed it")
    func lostUnit() {
        let hosts = Self.afterFailover()
        #expect(lost(hosts) == [address])
        #expect(lost(hosts) { $0.a.install(service, address) } == [])
        #expect(lost(hosts) { $0.b.install(service) } == [])
        #expect(lost(hosts) { $0.b.install() } == [address])
        #expect(lost(hosts) { $0.c.install(service, "new.service") } == [address])
    }

    @Test(
        "a leader that was chosen on purpose defines the job",
        arguments: [JobMemory.Origin.transfer, .priority]
    )
    func chosen(origin: JobMemory.Origin) { #expect(lost(Self.afterFailover(by: origin)) == []) }

    @Test("after a boot, the first report of each host counts as part of the job")
    func boot() {
        let hosts = ThreeHosts(Self.prepare)
        #expect(lost(hosts) { $0.c.install(address, "new.service") } == [address, "new.service"])
        #expect(lost(hosts) { $0.b.install(service, address, "new.service") } == [address])
    }

    @Test("neither a follower nor a restarted leader waits for first reports")
    func noElection() {
        let hosts = ThreeHosts(Self.prepare)
        func begin(_ leader: HostReport, keepsJob: Bool) -> JobMemory {
            var memory = JobMemory()
            memory.begin(
                epoch: 1,
                leader: leader.id,
                origin: .failover,
                keepsJob: keepsJob,
                in: hosts.placement
            )
            return memory
        }
        #expect(begin(hosts.a, keepsJob: false).awaitsReports)
        #expect(!begin(hosts.a, keepsJob: true).awaitsReports)
        #expect(!begin(hosts.b, keepsJob: false).awaitsReports)
    }

    @Test("the leader's units are remembered while it does not name them")
    func silentLeader() {
        var hosts = ThreeHosts {
            $0.b.install(service, address)
            $0.elect(\.b)
            $0.b.units = []
            $0.update()
        }
        hosts.elect(\.a)
        #expect(lost(hosts) == [address])
    }

    @Test("a leader was elected without the job only if it has lacked the job from the start")
    func electedWithoutJob() {
        func wasElectedWithoutJob(having units: [String], then later: [String]) -> Bool {
            var hosts = ThreeHosts {
                $0.a.units = units.map { Inventory.Item($0) }
                $0.a.hasJob = !units.isEmpty
                $0.b.install()
                $0.c.hideUnits(hasJob: nil)
            }
            hosts.a.units = later.map { Inventory.Item($0) }
            hosts.a.hasJob = !later.isEmpty
            hosts.c.install(service)
            hosts.update()
            return hosts.leader.memory.wasElectedWithoutJob
        }
        #expect(wasElectedWithoutJob(having: [], then: []))
        #expect(wasElectedWithoutJob(having: [address], then: [address]))
        #expect(!wasElectedWithoutJob(having: [service], then: []))
        #expect(!wasElectedWithoutJob(having: [], then: [service]))
    }

    @Test("that changes when it gets the service, but not when another host does")
    func laterInstallation() {
        var hosts = ThreeHosts { $0.a.install() }
        hosts.a.install(service)
        hosts.update()
        #expect(!hosts.leader.memory.wasElectedWithoutJob)
        hosts = ThreeHosts {
            for host in [\ThreeHosts.a, \.b, \.c] { $0[keyPath: host].install(address) }
        }
        hosts.b.install(service, address)
        hosts.update()
        #expect(!hosts.leader.memory.wasElectedWithoutJob)
    }

    @Test("a leader does not wait for a report of its own")
    func ownReport() { #expect(!ThreeHosts { $0.a.units = [] }.leader.memory.awaitsReports) }

    @Test("a new memory saves only the epoch")
    func emptyMemory() { #expect(JobMemory().text.split(separator: "\n").count == 1) }

    @Test("a restarted daemon reads everything back, but only for the same epoch and leader")
    func saved() {
        var hosts = ThreeHosts { $0.a.install() }
        var memories = [hosts.leader.memory]
        Self.prepare(&hosts)
        for (host, origin, state) in [
            (\ThreeHosts.b, JobMemory.Origin.failover, JobState.Kind.running),
            (\.c, .lostUnit, .failed), (\.a, .unreadyLeader, .failed),
        ] {
            hosts.enqueue(\.b)
            hosts.elect(host, by: origin)
            hosts.observe(state)
            memories.append(hosts.leader.memory)
        }
        let members = hosts.placement.hosts.map(\.id)
        for (memory, leader) in zip(memories, members + members) {
            func read(epoch: UInt64) -> JobMemory? {
                JobMemory(
                    text: memory.text,
                    epoch: epoch,
                    leader: leader,
                    members: members,
                    at: .zero
                )
            }
            #expect(read(epoch: memory.epoch) == memory)
            #expect(read(epoch: memory.epoch + 1) == nil)
        }
    }
}
