// SPDX-License-Identifier: Apache-2.0

import JobTypes
import Paxos
import LongTests
import Testing
import Placement

@testable import Election
@testable import Scenarios

@Suite("hosts compare their jobs") struct InventoryTests {
    private let stage = Stage("cluster n1 n2 n3 n4:observer")
    private let address = "electd-address@10.0.0.9-24.service"

    init() { stage.run("nounits n1 n2", "advance 200ms") }

    private func install(_ units: String..., on hosts: String...) {
        for host in hosts { stage.run("install \(host) \(units.joined(separator: " "))") }
        stage.run("advance 1s")
    }

    private func differences(on host: String) -> [String]? {
        stage[host].replica?.placement.unitDifferences.map { "\($0.unit) \($0.missingOn)" }
    }

    private func fail(_ checks: String..., on hosts: String..., preventsJob: Bool = false) {
        for host in hosts {
            stage.updateJob(stage[host]) {
                $0.unreadyReason = .other("broken")
                $0.failures = Failures(checks: checks, preventsJob: preventsJob)
            }
        }
        stage.run("advance 1s")
    }

    @Test("every member knows which unit is missing where, and names are sent only once")
    func reported() {
        install("a.service", "b.service", on: "n1")
        install("a.service", on: "n2")
        install(on: "n3", "n4")
        for host in ["n1", "n2", "n3", "n4"] {
            #expect(differences(on: host) == ["a.service [n3]", "b.service [n2, n3]"])
        }
        stage.lines = []
        stage.run("ask n1 set n3 priority=0", "advance 1s", "ask n1 transfer", "advance 2s")
        #expect(differences(on: "n4") == ["b.service [n2]"] && !stage.tells("inventory"))
    }

    @Test("a host whose units only group others lacks the job")
    func emptyGroup() {
        install("pg@main.service", on: "n1", "n3")
        install("electd-leader.target", on: "n2")
        #expect(differences(on: "n1") == ["pg@main.service [n2]"])
        #expect(stage["n1"].replica?.placement.membersWithoutJob.map(\.name) == ["n2"])
    }

    @Test("the job leaves the cluster with the only member that had it")
    func lastHostWithJob() {
        install(on: "n1", "n2", "n3")
        install("a.service", on: "n4")
        func withoutJob() -> [Int?] {
            ["n1", "n2", "n3"].map { stage[$0].replica?.placement.membersWithoutJob.count }
        }
        #expect(stage["n1"].job.state?.kind == .absent && withoutJob() == [3, 3, 3])
        stage.run("ask n1 remove n4", "advance 1s")
        #expect(stage["n1"].job.state?.kind == JobState.Kind.none && withoutJob() == [0, 0, 0])
    }

    @Test("a drained host is still compared")
    func drained() {
        install("a.service", on: "n1", "n2")
        install(on: "n3")
        stage.run("ask n1 drain n3", "advance 1s")
        #expect(differences(on: "n3") == ["a.service [n3]"])
    }

    @Test("a host that names no units, or too many, is not a difference")
    func unnamed() {
        stage.run("units n2")
        install("a.service", on: "n1")
        install((0...64).map { "w@\($0).service" }.joined(separator: " "), on: "n3")
        #expect(
            differences(on: "n1") == [] && stage["n1"].replica?.placement.membersWithoutJob == []
        )
    }

    @Test("an inventory arrives after a long outage, and after a restart of either host")
    func repeated() {
        install("a.service", on: "n1", "n2", "n3")
        stage.run("cut *>n4", "cut n4>*")
        install("a.service", "b.service", on: "n2")
        stage.run("advance 10s", "heal", "advance 3s")
        #expect(differences(on: "n4") == ["b.service [n1, n3]"])
        stage.run("restart n4", "advance 1s")
        #expect(differences(on: "n4") == ["b.service [n1, n3]"])
        stage.run("crash n2", "install n2 a.service", "start n2", "advance 1s")
        #expect(differences(on: "n4") == [])
    }

    @Test("a delayed inventory does not replace a newer one")
    func delayed() {
        stage.run("hold n2>n1 inventory", "install n2 old.service", "unhold")
        install("a.service", on: "n1", "n2", "n3")
        stage.run("deliver n2>n1 inventory")
        #expect(differences(on: "n1") == [])
    }

    @Test(
        "only addresses and mounts are not a service",
        arguments: ["timer", "socket", "path", "service"]
    )
    func services(kind: String) {
        install(address, "a.mount", "a.automount", on: "n1", "n2", "n3")
        #expect(stage["n4"].replica?.placement.membersWithoutJob == [])
        install("a.\(kind)", on: "n3")
        #expect(stage["n4"].replica?.placement.membersWithoutJob.map(\.name) == ["n1", "n2"])
    }

    @Test(
        "a missing unit breaks a tie between successors, and a priority outranks it only in an election",
        .long,
        arguments: ["crash n1", "stop n1", "unready n1", "ask n1 transfer", "ask n1 drain n1"],
        [false, true]
    )
    func ties(event: String, hasPriority: Bool) {
        if hasPriority { stage.run("ask n1 set n2 priority=200") }
        install("a.service", "b.service", on: "n1", "n3")
        install("a.service", on: "n2")
        stage.run(event, "advance 2s")
        let isElection = event == "crash n1"
        #expect(
            stage.leader == (hasPriority && isElection ? "n2" : "n3") && stage.newest?.epoch == 2
        )
    }

    @Test("installing a service beside an address, host by host, moves nothing", .long)
    func installed() {
        install(address, on: "n1", "n2")
        stage.run("units n3")
        install(address, "a.service", on: "n2")
        stage.run("advance 11s")
        #expect(stage.newest?.epoch == 1 && stage["n1"].job.state?.kind == .absent)
        stage.run("restart n1", "advance 3s")
        #expect(stage.newest?.epoch == 1)
        // The memory is lost at a reboot.
        stage["n1"].jobMemory = nil
        stage.run("restart n1", "advance 3s")
        #expect(stage.newest?.epoch == 1)
    }

    @Test("removing the service from the leader first moves nothing")
    func removed() {
        install(address, "a.service", on: "n1", "n2", "n3")
        install(address, on: "n1")
        stage.run("advance 10s")
        #expect(stage.newest?.epoch == 1 && stage["n1"].job.state?.kind == .absent)
    }

    @Test(
        "a leader with only an address stops it for a host with the service, and waits after an abort"
    )
    func handsOver() {
        // n1 is elected while it knows nothing of n3's units.
        stage.run("ask n1 transfer n3", "advance 200ms", "crash", "install n3 a.service")
        install(address, on: "n1", "n2")
        stage.run("start n1 n2", "advance 2s")
        // From here on, the test sets the state of the job.
        stage["n1"].hasJob = nil
        stage.run("held n1", "start n3")
        stage.updateJob(stage["n1"]) { $0.state = JobState(.absent) }
        stage.run(until: stage["n1"].replica?.handsOver == true)
        #expect(stage["n1"].replica?.handsOver == true)
        stage.run("abort n1", "advance 1s")
        #expect(stage["n1"].replica?.handsOver == false)
        stage.run(until: stage["n1"].replica?.handsOver == true)
        #expect(stage["n1"].replica?.handsOver == true)
        stage.updateJob(stage["n1"]) { $0.state = JobState(.stopping) }
        stage.run("advance 1s", "letgo n1", "advance 1s")
        #expect(stage.leader == "n3" && stage.newest?.reason == "no job")
    }

    @Test("a voter that returns learns the runs of timers before it leads")
    func timers() {
        let runs = [Inventory.Item("a.timer", time: 7)]
        stage.run("crash n2")
        stage.updateJob(stage["n3"]) { $0.timers = runs }
        stage.run("advance 1ms")
        #expect(stage["n1"].replica?.heardItems(of: .timers) == runs)
        stage.run("crash n1", "advance 5s", "start n2")
        stage.run(until: stage["n2"].replica?.heardItems(of: .timers) == runs)
        #expect(stage["n2"].replica?.heardItems(of: .timers) == runs)
        #expect(stage.newest?.epoch == 1 && stage["n4"].replica?.heardItems(of: .timers) == [])
    }

    @Test(
        "a check that fails everywhere does not prevent a failover",
        .long,
        arguments: [false, true]
    )
    func commonFailure(isJobFailing: Bool) {
        fail("ping", "disk", on: "n2")
        fail("ping", on: "n3")
        fail("ping", on: "n1")
        #expect(stage.newest?.epoch == 1)
        if isJobFailing {
            fail("ping", on: "n1", preventsJob: true)
        } else {
            fail("ping", "app", on: "n1")
        }
        stage.run("ask n3 transfer n2", "advance 5s")
        #expect(
            stage.leader == "n3" && stage.newest?.epoch == 2 && stage.tells("n2 is not ready; run")
        )
    }

    @Test(
        "when a check fails everywhere, a hand-over avoids a host that cannot run the job",
        .long,
        arguments: ["ask n1 transfer", "ask n1 drain n1", "stop n1"]
    )
    func avoidsBrokenHost(event: String) {
        fail("ping", on: "n2", preventsJob: true)
        fail("ping", on: "n3")
        fail("ping", on: "n1")
        stage.run(event, "advance 2s")
        #expect(stage.leader == "n3" && stage.newest?.epoch == 2)
    }

    @Test("an unready host that could not run the job does not take over")
    func noBetter() {
        install("a.service", on: "n1", "n2")
        install(address, on: "n3")
        fail("ping", on: "n2", preventsJob: true)
        fail("ping", on: "n3")
        fail("ping", "app", on: "n1", preventsJob: true)
        #expect(stage.newest?.epoch == 1)
    }
}
