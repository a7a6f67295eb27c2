// SPDX-License-Identifier: Apache-2.0

import Election
import JobTypes
import Paxos
import Testing

@testable import Placement

private let service = HostReport.service
private let address = HostReport.address

@Suite("the order of the hosts") struct RankingTests {
    private func best(_ prepare: (inout ThreeHosts) -> Void) -> String? {
        let hosts = ThreeHosts(prepare)
        return hosts.placement.best(among: hosts.others)?.name
    }

    @Test("a transfer prefers a ready host with all the leader's units to the first in succession")
    func wholeJob() {
        func successor(_ change: (inout ThreeHosts) -> Void = { _ in }) -> String? {
            best {
                $0.a.install(service, "report.timer")
                $0.b.install("report.timer")
                $0.c.install(service, "report.timer")
                change(&$0)
            }
        }
        #expect(successor() == "c")
        #expect(successor { $0.c.fail() } == "b")
        #expect(successor { $0.c.install(service) } == "b")
        #expect(successor { $0.b.hideUnits(hasJob: true) } == "b")
    }

    @Test("distrust counts after the units, and before the priority", arguments: [false, true])
    func distrusted(isSuspect: Bool) {
        var hosts = ThreeHosts { $0.b.priority = 200 }
        hosts.distrustB(asSuspect: isSuspect)
        #expect(hosts.placement.best(among: hosts.others)?.name == "c")
        hosts.c.install("other.service")
        #expect(hosts.placement.best(among: hosts.others)?.name == "b")
    }

    @Test("among unready hosts, it prefers one that is recovering, and then milder failures")
    func unreadyHosts() {
        func successor(b: [String], c: [String], _ change: (inout ThreeHosts) -> Void = { _ in })
            -> String?
        {
            best {
                $0.b.fail(b)
                $0.c.fail(c)
                change(&$0)
            }
        }
        #expect(successor(b: ["ping", "disk"], c: ["ping"]) == "c")
        #expect(successor(b: ["ping"], c: ["ping", "disk"]) { $0.c.recover() } == "c")
        #expect(successor(b: [], c: ["ping"]) == "c")
        #expect(successor(b: ["disk"], c: ["ping"]) == "b")
        #expect(successor(b: [], c: ["ping"]) { $0.b.hideUnits(hasJob: true) } == "b")
        #expect(successor(b: [], c: ["ping"]) { $0.b.isReady = true } == "b")
    }

    @Test("a leader that cannot run the job stays beside a host with a failing check of its own")
    func ownCheck() {
        let hosts = ThreeHosts {
            $0.fail(fault: .host)
            $0.b.fail(["ping"])
            $0.c.fail()
        }
        #expect(hosts.move == nil)
    }

    @Test("an unready successor would hand over again only to a better host that has the job")
    func handsOverAgain() {
        func wouldHandOver(_ change: (inout ThreeHosts) -> Void = { _ in }) -> Bool {
            var hosts = ThreeHosts { $0.b.fail(["ping", "disk"]) }
            change(&hosts)
            return hosts.placement.wouldHandOverAgain(hosts.b.id, toOneOf: [hosts.c.id])
        }
        #expect(wouldHandOver())
        #expect(wouldHandOver { $0.c.fail(["ping"]) })
        #expect(!wouldHandOver { $0.c.fail(["ping", "disk"]) })
        #expect(!wouldHandOver { $0.b.isReady = true })
        #expect(!wouldHandOver { $0.c.install() })
        #expect(
            wouldHandOver {
                $0.b.install()
                $0.c.install()
            }
        )
    }

    @Test("a host without the job lets others be elected first, if one of them can run it")
    func electionRank() {
        let hosts = ThreeHosts {
            $0.a.install()
            $0.c.install()
        }
        #expect(hosts.placement.electionRank == 2 && ThreeHosts().placement.electionRank == 0)
        #expect(hosts.with { $0.a.fail() }.placement.electionRank == 3)
        for change in [{ $0.isUp = false }, { $0.isEligible = false }, { $0.isDrained = true }]
            as [(inout HostReport) -> Void]
        {
            var hosts = hosts
            change(&hosts.b)
            #expect(hosts.placement.electionRank == 0)
            #expect(hosts.with { $0.c.install(address) }.placement.electionRank == 0)
            #expect(hosts.with { $0.a.fail() }.placement.electionRank == 1)
        }
    }

    @Test("an address is the job unless another host has a service")
    func lacksJob() {
        func lacking(_ change: (inout ThreeHosts) -> Void = { _ in }) -> [String] {
            ThreeHosts { $0.a.install(address) }.with(change).placement.membersWithoutJob.map(
                \.name
            )
        }
        #expect(lacking() == ["a"])
        #expect(lacking { $0.a.isDrained = true } == [])
        #expect(lacking { $0.c.hideUnits(hasJob: true) } == ["a"])
        #expect(
            lacking {
                $0.b.install(address)
                $0.c.install()
            } == ["c"]
        )
        #expect(
            lacking { for host in [\ThreeHosts.a, \.b, \.c] { $0[keyPath: host].install() } } == []
        )
    }
}

@Suite("the units that some hosts are missing") struct UnitDifferenceTests {
    private let hosts = ThreeHosts { $0.b.install(service, address) }

    private func differences(_ change: (inout ThreeHosts) -> Void = { _ in }) -> [String] {
        hosts.with(change).placement.unitDifferences.map {
            "\($0.unit):" + $0.missingOn.map(\.name).joined()
        }
    }

    @Test("only hosts that are up, may lead and name their units are compared")
    func compared() {
        #expect(differences() == ["\(address):ac"])
        #expect(differences { $0.c.isUp = false } == ["\(address):a"])
        #expect(differences { $0.c.isEligible = false } == ["\(address):a"])
        #expect(differences { $0.c.hideUnits(hasJob: true) } == ["\(address):a"])
        #expect(differences { $0.c.install() } == ["\(service):c", "\(address):ac"])
        #expect(differences { $0.b.install(service, "electd-leader.target") } == [])
        #expect([hosts.a.id, hosts.b.id].map(hosts.placement.handicap) == [1, 0])
    }

    @Test("a unit must not run unattached if the leader or any other possible leader has it")
    func unattached() {
        func missing(leader: NodeID, _ change: (inout ThreeHosts) -> Void = { _ in }) -> [String] {
            hosts.with(change).placement.units(missingFrom: hosts.a.units, leader: leader)
        }
        #expect(missing(leader: hosts.b.id) == [address])
        #expect(missing(leader: hosts.c.id) == [address])
        #expect(missing(leader: hosts.c.id) { $0.c.install(address, "x.target") } == [address])
        #expect(missing(leader: hosts.c.id) { $0.b.isUp = false } == [])
        #expect(missing(leader: hosts.c.id) { $0.b.isEligible = false } == [])
        #expect(missing(leader: hosts.b.id) { $0.b.isEligible = false } == [address])
    }

    @Test("a leader misses the virtual IP of another candidate, unless it has one")
    func virtualIP() {
        #expect(hosts.placement.missingVirtualIP == address)
        #expect(hosts.with { $0.a.install(address) }.placement.missingVirtualIP == nil)
        #expect(hosts.with { $0.a.units = [] }.placement.missingVirtualIP == nil)
        #expect(hosts.with { $0.b.isEligible = false }.placement.missingVirtualIP == nil)
    }

    @Test("a leader misses a service only if timers are all the work that it has")
    func missingService() {
        #expect(
            hosts.with { $0.a.install("report.timer", address) }.placement.missingService == service
        )
        #expect(hosts.with { $0.a.install(address) }.placement.missingService == nil)
        var timers = hosts.with { $0.a.install("report.timer") }
        timers.b.isEligible = false
        timers.c.isEligible = false
        #expect(timers.placement.missingService == nil)
    }

    @Test("a host that has failed lets those before it in the queue go first, if they can lead")
    func queuedElection() {
        var hosts = ThreeHosts { $0.enqueue(\.a) }
        let view = hosts.placement
        hosts.leader.memory.begin(epoch: 2, leader: hosts.b.id, origin: .failover, in: view)
        #expect(hosts.placement.electionRank == 1)
        let obstacles: [(inout ThreeHosts) -> Void] = [
            { $0.enqueue(\.c) }, { $0.c.fail() }, { $0.c.isUp = false }, { $0.c.isDrained = true },
            { $0.c.install() },
        ]
        for obstacle in obstacles { #expect(hosts.with(obstacle).placement.electionRank == 0) }
    }
}
