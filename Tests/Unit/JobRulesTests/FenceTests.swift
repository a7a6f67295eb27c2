// SPDX-License-Identifier: Apache-2.0

import ElectTypes
import JobTypes
import Testing

@testable import JobRules

@Suite("which services are killed if a demotion fails")
struct FenceTests {
    private let fenced: UnitName = "db-primary.service"
    private let unfenced: UnitName = "route.service"

    private static func service(restart: RestartPolicy? = .always) -> UnitFacts {
        var facts = UnitFacts()
        facts.restart = restart
        return facts
    }

    /// Two promotions, of which the first names all these services in `PartOf=`.
    private func set(_ services: [UnitName: UnitFacts], fence: [UnitName] = []) -> UnitSet {
        var facts: [UnitName: UnitFacts] = services
        facts[Side.leader.target] = UnitFacts(needs: [fenced, unfenced, "app.service"])
        for unit in [fenced, unfenced] {
            facts[unit] = UnitFacts(isOneshot: true, remainsAfterExit: true, hasStopCommand: true)
        }
        facts[fenced]?.partOf = services.keys.sorted() + [Side.leader.target]
        return UnitSet(facts, fence: fence)
    }

    private func warned(_ set: UnitSet) -> [UnitName] {
        UnitReport(set.setupFindings()).all(.unfenced).map(\.unit)
    }

    @Test("the reason for a kill tells a failed start from a failed demotion")
    func reason() {
        var files = SwitchState(listed: [fenced, unfenced], markers: [unfenced: .begun])
        files.fence = Fence(implied: [fenced: ["db.service"]])
        for marker in [Marker.finished("1"), .repeated] {
            files.markers[fenced] = marker
            #expect(files.reasonToFence == "the demotion of \(fenced) has failed or is late")
        }
        files.markers[fenced] = .begun
        #expect(
            files.reasonToFence
                == "the start of \(fenced) may have taken effect, although it has not succeeded"
        )
    }

    @Test("by default, a promotion is fenced by its own services, and by no other leader unit")
    func implied() {
        let set: UnitSet = set(["db.service": Self.service(), "app.service": Self.service()])
        #expect(set.fence == Fence(implied: [fenced: ["db.service"]]))
        #expect(warned(set) == [unfenced])
    }

    @Test("one service that cannot be killed safely leaves the promotion without a fence")
    func unsuitable() {
        var container: UnitFacts = Self.service()
        container.cgroupEscapeCause = "docker"
        var group: UnitFacts = Self.service(restart: .onFailure)
        group.isOneshot = true
        let others: [(UnitName, UnitFacts)] = [
            ("b.service", Self.service(restart: nil)), ("b.service", Self.service(restart: .no)),
            ("b.service", Self.service(restart: .onSuccess)), ("b.service", container),
            ("b.service", group), ("docker.service", Self.service()),
            ("ssh.service", Self.service()), ("openvpn@a.service", Self.service()),
        ]
        for (name, facts) in others {
            let set: UnitSet = set(["db.service": Self.service(), name: facts])
            #expect(set.fence == Fence() && warned(set) == [fenced, unfenced], "\(name)")
        }
    }

    @Test(
        "only a Restart= that covers SIGKILL makes a service the default fence",
        arguments: [
            ("always", true), ("on-failure", true), ("on-abnormal", true), ("on-abort", true),
            ("on-watchdog", false), ("on-success", false), ("no", false), ("yes", false),
        ]
    )
    func restart(value: String, isFence: Bool) {
        let set: UnitSet = set(["db.service": Self.service(restart: RestartPolicy(value))])
        #expect(set.fence.covers(fenced) == isFence)
    }

    @Test("Fence= replaces the default, and counts for every promotion")
    func named() {
        let set: UnitSet = set(["db.service": Self.service()], fence: ["other.service"])
        #expect(set.fence == Fence(named: ["other.service"]) && warned(set).isEmpty)
    }

    @Test("the file keeps each service with its promotion")
    func file() {
        let fence = Fence(named: ["a.service"], implied: [fenced: ["b.service", "c.service"]])
        #expect(Fence(text: fence.text) == fence)
        #expect(Fence(text: "a.service\n") == Fence(named: ["a.service"]))
    }

    /// A transfer in which the units have ended, and those with these markers have failed.
    private func transfer(_ markers: [UnitName: Marker]) -> Observation {
        var seen = Observation()
        seen.set = set(["db.service": Self.service()])
        seen.files = SwitchState(listed: markers.keys.sorted(), markers: markers)
        seen.files.fence = seen.set.fence
        seen.lease = LeaseTimes(stopAt: .never, killAt: .never, epoch: 1)
        seen.hold = .letGo
        seen.isCurrent = true
        for unit in markers.keys {
            let start = LastStart(id: "1", hasBegun: true, isUndone: false)
            seen.units[unit] = UnitState(active: .failed, lastStart: start)
        }
        return seen
    }

    private func step(_ seen: Observation) -> [Supervisor.Action] {
        var supervisor = Supervisor(holdLimit: .seconds(90))
        return supervisor.step(seen, at: .zero)
    }

    @Test("a failed demotion kills its own service, and the transfer goes on")
    func ownService() {
        var seen: Observation = transfer([fenced: .finished("1")])
        #expect(step(seen) == [.fence] && seen.files.servicesToFence == ["db.service"])
        seen.files.isFenced = true
        #expect(step(seen) == [.list(nil), .clearDemotion, .letGo])
    }

    @Test("the fence of one promotion does not excuse the failed demotion of another")
    func otherPromotion() {
        let alone: [Supervisor.Action] = step(transfer([unfenced: .finished("1")]))
        #expect(!alone.contains(.fence) && alone.contains(.reportFailedDemotion([unfenced])))
        var both: Observation = transfer([fenced: .finished("1"), unfenced: .finished("1")])
        both.files.isFenced = true
        #expect(step(both).contains(.reportFailedDemotion([unfenced])))
    }

    @Test("a promotion that fails on a service that is still the primary blocks later moves too")
    func laterMove() {
        let seen: Observation = transfer([unfenced: .repeated])
        #expect(step(seen).contains(.reportFailedDemotion([unfenced])))
        let states: [UnitName: UnitState] = [unfenced: UnitState()]
        #expect(
            GuardRules.progress(seen.files, report: UnitReport([]), states: states)
                == .undemoted([unfenced])
        )
        #expect(step(transfer([unfenced: .begun])).contains(.list(nil)))
    }
}
