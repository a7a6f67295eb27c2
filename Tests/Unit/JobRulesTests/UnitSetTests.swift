// SPDX-License-Identifier: Apache-2.0

import ElectTypes
import JobTypes
import Testing

@testable import JobRules

@Suite("the units that belong to the job, and the faults of their set-up")
struct UnitSetTests {
    private let target = Side.leader.target

    @Test("instances share the gate of their template, unless only they belong to the leader")
    func instances() {
        var facts = [
            target: UnitFacts(needs: ["a.mount"]),
            "b@1.service": UnitFacts(dependsOn: ["a.mount"]),
            "c@1.service": UnitFacts(dependsOn: ["a.mount"]),
        ]
        #expect(Set(UnitSet(facts).unread).isSuperset(of: ["b@.service", "c@.service"]))
        facts["b@.service"] = facts["b@1.service"]
        facts["c@.service"] = UnitFacts()
        #expect(
            UnitSet(facts).missingGates.keys.sorted() == ["a.mount", "b@.service", "c@1.service"]
        )
    }

    @Test("two clusters keep their own virtual IPs", arguments: [nil, "web"] as [String?])
    func addressesOfTwoClusters(name: String?) {
        let web = Instance(name: "web").target(.leader)
        let first: UnitName = "electd-address@10.0.0.1-24.service"
        let second: UnitName = "electd-address@10.0.0.2-24.service"
        var systemd = [target: UnitFacts(needs: [first]), web: UnitFacts(needs: [second])]
        for (unit, owner) in [(first, target), (first.template, target), (second, web)] {
            systemd[unit] = UnitFacts(dependsOn: [owner])
            systemd[unit]?.dropIns = ["zz-electd-leader.conf"]
        }
        systemd[second]?.dropIns.append("zz-electd-leader@web.conf")

        // As electd-switch does, read only the definitions that the set asks for.
        var facts = systemd.filter { $0.key == second }
        var set = UnitSet(facts, of: Instance(name: name))
        while !set.unread.isEmpty {
            for unit in set.unread { facts[unit] = systemd[unit] ?? UnitFacts() }
            set = UnitSet(facts, of: set.instance)
        }
        #expect(set.leader.units == [name == nil ? first : second])
        #expect(set.conflicts.isEmpty)
    }

    @Test("the gate of another cluster is a conflict, even if systemd shows no dependency")
    func gateWithoutChain() {
        let web = Instance(name: "web")
        var service = UnitFacts()
        service.dropIns = ["zz-electd-leader.conf"]
        service.conditions = [Instance.default.path(of: Side.leader.gate)]
        let facts = [web.target(.leader): UnitFacts(needs: ["a.service"]), "a.service": service]
        #expect(UnitSet(facts, of: web).conflicts.map(\.unit) == ["a.service"])
    }

    @Test("a service must follow a mount and require or assert it, unless it provides a disk")
    func mountOrder() {
        let mount: [UnitName] = ["a.mount"]
        var facts: [UnitName: UnitFacts] = [
            "a.mount": UnitFacts(after: ["disk.service"]),
            "disk.service": UnitFacts(),
            "db.service": UnitFacts(requires: mount, after: mount),
            "app.service": UnitFacts(requires: ["db.service"], after: ["db.service"]),
            "all.service": UnitFacts(isPlaceholder: true),
            "electd-address@10.0.0.1-24.service": UnitFacts(),
            "only-after.service": UnitFacts(after: mount),
            "only-requires.service": UnitFacts(requires: mount),
        ]
        facts["asserts.service"] = UnitFacts(after: mount)
        facts["asserts.service"]?.assertedMounts = mount
        facts["b.mount"] = UnitFacts(after: ["other-disk.service"])
        facts["other-disk.service"] = UnitFacts()
        facts[target] = UnitFacts(needs: facts.keys.sorted())
        facts["disabled.mount"] = UnitFacts(dependsOn: [target])
        #expect(
            UnitReport(UnitSet(facts).setupFindings()).all(.unordered).filter {
                $0.unit != "b.mount"
            }
                == [.init(.unordered, "a.mount", "only-after.service only-requires.service")]
        )
    }

    @Test("an enabled socket of a member is named, and a tunnel is not called vital")
    func neighbours() {
        let set = UnitSet([
            target: UnitFacts(needs: ["a.service"]),
            "a.service": UnitFacts(
                dependents: ["openvpn@b.service"],
                triggeredBy: ["a.socket", "off.socket", "a.timer"]
            ),
            "a.socket": UnitFacts(neededBy: ["sockets.target"]),
            "a.timer": UnitFacts(neededBy: ["timers.target"]),
        ])
        let lines = UnitReport(set.setupFindings()).all(.trigger, .link, .vital)
        #expect(
            lines.map { "\($0.kind) \($0.unit)" } == ["link openvpn@b.service", "trigger a.socket"]
        )
    }

    @Test(
        "each way into the target but its own Wants= can have a remark, and so can a daemon outside it"
    )
    func membership() {
        let members: [UnitName] = ["both.service", "linked.service", "wanted.service"]
        var facts = [target: UnitFacts(dependents: ["off.service"], needs: members)]
        for unit in members { facts[unit] = UnitFacts(neededBy: ["multi-user.target"]) }
        facts[target]?.declared = ["wanted.service"]
        facts["both.service"]?.declared = [target]
        facts["off.service"] = UnitFacts(
            needs: ["db.service"],
            dropIns: [DropIn.memberName(.leader, in: .default)]
        )
        let lines = UnitSet(facts).setupFindings().filter { $0.kind != .ungated }
        #expect(
            lines.map { "\($0.kind) \($0.unit.stem)" } == [
                "alsoEnabled both", "linkOnly linked", "notEnabled off", "outside db",
            ]
        )
    }

    @Test(
        "commands that start a container outside their unit are recognised",
        arguments: [
            ("/usr/bin/podman run --cgroups split app", nil), ("docker exec db run", nil),
            ("docker ps", nil), ("app --data /srv/docker run", nil),
            ("sh app /srv/docker run", nil),
            ("podman run app", "podman run without --cgroups=split"),
            ("sh -c exec docker compose up -d", "docker"),
            ("podman run --cgroups=split --restart=always app", "a restart policy"),
            ("podman start app", "podman start"), ("podman healthcheck run app", nil),
            ("sh -c docker pull x && app run", nil),
            ("sh -c docker pull x && docker run x", "docker"),
            ("sh -c docker pull x; app run", nil),
            ("sh -c docker exec a b; docker run x", "docker"),
            ("sh -c echo 'a' && docker run x", "docker"), ("env -i docker run x", "docker"),
            ("runuser -u app -- podman run app", "podman run without --cgroups=split"),
            ("sh -c podman run --cgroups='split' app", nil),
        ] as [(String, String?)]
    )
    func escapes(command: String, way: String?) {
        let script = String(command.dropFirst("sh -c ".count))
        let words: [String] = command.hasPrefix("sh -c ") ? ["sh", "-c", script] : command.words
        #expect(EscapingCommand.container(startedBy: words) == way)
    }

    @Test("a name is valid if systemd accepts it")
    func validNames() {
        let valid: String = #"a.service -.mount a@.service a@b@c:1.timer srv-my\x2ddata.mount"#
        let invalid: String =
            "a a.servcie .service @a.service a*.service a@%i.service ä.service a/b.service"
        #expect([UnitName](text: valid).filter { !$0.isValid }.isEmpty)
        #expect([UnitName](text: invalid).filter { $0.isValid }.isEmpty)
        let longest: String = String(repeating: "a", count: 247) + ".service"
        #expect(UnitName(longest).isValid && !UnitName("a" + longest).isValid)
    }

    @Test("names that attach no unit are reported for both targets", arguments: Side.allCases)
    func names(side: Side) {
        let needs: [UnitName] = ["a.service", "jbo.service", "x@h1.service"]
        var facts = [side.target: UnitFacts(needs: needs), "alias.service": UnitFacts()]
        facts[side.target]?.named = [
            "job", "a", "a.service", "alias", "x@%H", "y@%H", "job.servcie", "Wants", "job",
        ]
        facts[side.target]?.declared = ["job.servcie"]
        facts["alias.service"]?.realName = "a.service"
        #expect(UnitSet(facts).unread.contains("job.service"))
        for absent: UnitName in ["jbo.service", "job.servcie.service", "Wants.service"] {
            facts[absent, default: UnitFacts()].load = .notFound
        }
        let lines = UnitReport(UnitSet(facts).setupFindings()).all(.ignored, .notFound)
        #expect(
            lines.map { "\($0.kind.rawValue) \($0.unit)" } == [
                "ignored job", "ignored job.servcie", "ignored y@%H", "not-found jbo.service",
            ]
        )
        #expect(lines.allSatisfy { $0.detail == side.target.text })
    }

    @Test("the hosts compare a unit that is named after its host by the name as written")
    func commonNames() {
        let needs: [UnitName] = [
            "x@h1.service", "x@all.service", "y@debian.service", "z@h1.service", "z@linked.service",
        ]
        var facts = [
            target: UnitFacts(needs: needs),
            "x@h1.service": UnitFacts(needs: ["probe-0a1b.service"]),
            "probe-0a1b.service": UnitFacts(dependsOn: ["x@h1.service"]),
        ]
        // `%o` is the same on all hosts, and `z@%l` could be either of two units.
        facts[target]?.declared = ["x@%H", "x@all.service", "y@%o.service", "z@%l.service"]
        facts["x@h1.service"]?.declared = ["probe-%m.service"]
        let set = UnitSet(facts)
        let members: [UnitReport.Line] = set.leader.expected.map { UnitReport.Line(.member, $0) }
        var files = JobFiles()
        files.hasJob = true
        files.report = UnitReport(text: UnitReport(members + set.setupFindings()).text)
        let names: [String] = files.leaderUnits.map(\.name.stem)
        #expect(names == ["probe-%m", "x@%H", "x@all", "y@debian", "z@h1", "z@linked"])
    }

    @Test("faults of the set-up are reported")
    func limits() {
        var facts = [
            target: UnitFacts(needs: ["a.service"]),
            Side.follower.target: UnitFacts(needs: ["a.service"]),
            "a.service": UnitFacts(
                needs: ["-.mount", "srv.mount"],
                conditions: [Instance.default.path(of: .permitted)]
            ),
        ]
        for side in Side.allCases { facts[side.target]?.declared = ["a.service"] }
        let set = UnitSet(facts, fence: ["ssh.service", "db.service"])
        #expect(set.fence.named == ["db.service"])
        #expect(
            UnitReport(set.setupFindings()).text == """
                bad-fence ssh.service is needed by this host
                idle-fence db.service
                ungated a.service
                unattached-disk srv.mount a.service
                both-targets a.service

                """
        )
    }

    @Test("a mount outside the job is reported with the other units that need it")
    func sharedMount() {
        var facts: [UnitName: UnitFacts] = [
            target: UnitFacts(needs: ["backup.timer"]),
            "backup.timer": UnitFacts(dependents: ["backup.service"]),
            "backup.service": UnitFacts(needs: ["-.mount", "srv.mount"]),
        ]
        #expect(UnitSet(facts).unread.filter(\.isMount) == ["srv.mount"])
        facts["srv.mount"] = UnitFacts(neededBy: ["db.service", "backup.service"])
        #expect(
            UnitReport(UnitSet(facts).setupFindings()).all(.outside)
                == [.init(.outside, "srv.mount", "backup.service db.service")]
        )
    }

    @Test("a local mount that only the job needs is a fault until it is attached")
    func unattachedDisk() {
        func kinds(_ mount: UnitName = "srv.mount", _ change: (inout UnitFacts) -> Void = { _ in })
            -> [UnitReport.Kind]
        {
            var disk = UnitFacts(neededBy: ["app.service"])
            change(&disk)
            let facts: [UnitName: UnitFacts] = [
                target: UnitFacts(needs: ["app.service"]),
                "app.service": UnitFacts(needs: [mount, mount]), mount: disk,
            ]
            return UnitReport(UnitSet(facts).setupFindings()).all(.unattachedDisk, .outside)
                .map(\.kind)
        }
        #expect(kinds() == [.unattachedDisk])
        #expect(kinds("home.mount") == [.unattachedDisk])
        let afterGrowfs: [UnitReport.Kind] = kinds {
            $0.needs = ["systemd-growfs@srv.service"]
            $0.neededBy += $0.needs
        }
        #expect(afterGrowfs == [.unattachedDisk])
        #expect(kinds("-.mount") == [])
        #expect(kinds { $0.neededBy.append(Side.leader.target) } == [])
        #expect(kinds { $0.neededBy.append("local-fs.target") } == [.outside])
        #expect(kinds { $0.isNetworkMount = true } == [.outside])
        #expect(kinds { $0.triggeredBy = ["srv.automount"] } == [.outside])
        #expect(kinds("tmp.mount") { $0.hasFile = false } == [])
    }

    private func findings(on unit: UnitName, _ facts: UnitFacts) -> [UnitReport.Kind] {
        UnitSet([target: UnitFacts(needs: [unit]), unit: facts]).setupFindings().map(\.kind)
    }

    @Test("a daemon gets a warning if only a failure restarts it", arguments: [false, true])
    func staysDown(isOneshot: Bool) {
        let warned = ["no", "always", "on-success", "on-failure", "on-abort"].filter { policy in
            var facts = UnitFacts(isOneshot: isOneshot)
            facts.restart = RestartPolicy(policy)
            return findings(on: "a.service", facts).contains(.staysDown)
        }
        #expect(warned == (isOneshot ? [] : ["on-failure", "on-abort"]))
    }

    @Test("a timer with a random delay gets a warning unless it makes up for missed runs")
    func dropsRun() {
        var facts = UnitFacts()
        facts.missedRuns = .skipped
        #expect(!findings(on: "a.timer", facts).contains(.dropsRun))
        facts.hasRandomDelay = true
        #expect(findings(on: "a.timer", facts).contains(.dropsRun))
        facts.missedRuns = .catchUp
        #expect(!findings(on: "a.timer", facts).contains(.dropsRun))
    }
}
