// SPDX-License-Identifier: Apache-2.0

import Config
import Control
import ElectTypes
import FakeElectd
import Glibc
import Linux
import Testing

@testable import CommandSupport
@testable import Doctor

/// Each finding of `electctl doctor`, from a snapshot in which only that is wrong.
@Suite("electctl doctor")
struct DoctorTests {
    private func codes(_ examination: Examination) -> [String] {
        examination.findings.map(\.code)
    }

    private func file(_ more: String = "") throws -> Configuration {
        try Configuration(
            text: "[Cluster]\nName=prod-db\n[Node]\nName=db1\n\(more)",
            hostName: "db1"
        )
    }

    @Test("each fault of the configuration is found")
    func configuration() throws {
        let status = FakeElectd.Samples.status()
        let good = examine(.success(try file()), status: status)
        #expect(good.findings.isEmpty)
        #expect(good.summary == "db1, voter of prod-db")
        let error = ConfigurationError(file: "electd.conf", "has no Name=")
        let wrong = examine(.failure(error), status: nil)
        #expect(codes(wrong) == ["configuration-wrong"])
        #expect(wrong.findings[0].message == "electd.conf: has no Name=")
        var other = try file()
        other.nodeName = "db9"
        other.clusterName = "test"
        let changed = examine(.success(other), status: status)
        #expect(codes(changed) == ["configuration-renamed", "configuration-cluster"])
        #expect(
            changed.findings[0].message
                == "Name= in [Node] is db9, but this host is db1 in its cluster"
        )
    }

    @Test("each fault of the cluster key is found")
    func key() {
        let path = "/etc/electd/cluster.key"
        #expect(KeySnapshot(path: path, readError: nil, owner: 0).examined().findings.isEmpty)
        let open = KeySnapshot(path: path, readError: "others can read it", owner: 1000).examined()
        #expect(codes(open) == ["key-unusable", "key-owner"])
        #expect(open.findings[1].remedy.hasPrefix("run 'chown root \(path)'"))
        let hidden = KeySnapshot(path: path, readError: nil, owner: 0, isHidden: true).examined()
        #expect(codes(hidden) == ["key-hidden"])
        #expect(!hidden.findings[0].isFault)
    }

    @Test("an unfinished key rotation is a remark that says what it waits for")
    func rotation() throws {
        var status = FakeElectd.Samples.status()
        #expect(examine(rotationOf: status) == nil)
        status.withoutNewKey = ["db2", "db3"]
        let waiting = try #require(examine(rotationOf: status)?.findings.first)
        #expect(waiting.code == "key-rotation-unfinished" && !waiting.isFault)
        #expect(waiting.message.hasSuffix("the new cluster key is missing on db2, db3"))
        status.withoutNewKey = [status.selfName]
        status.answer.leader = nil
        let alone = try #require(examine(rotationOf: status)?.findings.first)
        #expect(alone.remedy.hasPrefix("wait for a leader"))
        status.withOtherKey = ["db2"]
        let lockedOut = try #require(examine(rotationOf: status)?.findings.first)
        #expect(lockedOut.message.hasSuffix("the new cluster key is missing on \(status.selfName)"))
    }

    @Test("the clock of arm64 can stand still only in a virtual machine", arguments: [false, true])
    func armClock(isGuest: Bool) {
        let snapshot = ClockSnapshot(
            hosts: [],
            drift: 1,
            rate: 0,
            source: "arch_sys_counter",
            isGuest: isGuest
        )
        #expect(codes(snapshot.examined()) == (isGuest ? ["clock-stoppable"] : []))
    }

    @Test("a missing or readable key file is found")
    func keyFile() throws {
        let directory = try TemporaryDirectory()
        let path = "\(directory.path)/cluster.key"
        #expect(codes(KeySnapshot(reading: KeyFile(path)).examined()) == ["key-unusable"])
        _ = try directory.replace("cluster.key", with: Array(repeating: 0x41, count: 43) + [0x3D])
        unsafe chmod(path, 0o644)
        let open = KeySnapshot(reading: KeyFile(path)).examined()
        #expect(codes(open) == ["key-unusable"])
        #expect(open.findings[0].message.contains("chmod 600"))
        unsafe chmod(path, 0o600)
        #expect(KeySnapshot(reading: KeyFile(path)).examined().findings.isEmpty)
    }

    @Test("a key file that has another key than the running electd is found")
    func changedKey() throws {
        let file = try TemporaryDirectory()
        let credentials = try TemporaryDirectory()
        func write(_ byte: UInt8, in directory: TemporaryDirectory) throws -> String {
            let key = try #require(ClusterKey(bytes: [UInt8](repeating: byte, count: 32)))
            let path = try directory.replace("cluster.key", with: Array(key.base64Text.utf8))
            unsafe chmod(path, 0o600)
            return path
        }
        let credential = try write(1, in: credentials)
        let same = KeySnapshot(reading: KeyFile(try write(1, in: file), copy: credential))
        #expect(same.examined().findings.isEmpty)
        let changed = KeySnapshot(reading: KeyFile(try write(2, in: file), copy: credential))
        #expect(codes(changed.examined()) == ["key-changed"])

        let state = try TemporaryDirectory()
        for (stored, isChanged) in [(UInt8(1), true), (2, false)] {
            _ = try state.replace("cluster.keys", with: [UInt8](repeating: stored, count: 32))
            let key = KeyFile(changed.path, copy: credential)
            #expect(KeySnapshot(reading: key, state: state.path).isChanged == isChanged)
        }
    }

    private func addresses(_ second: String...) -> AddressSnapshot {
        var members = FakeElectd.Samples.status().members
        members[1].addresses = second
        return AddressSnapshot(
            members: members,
            selfName: "db1",
            configured: [],
            listen: ["0.0.0.0:7377"]
        )
    }

    @Test(
        "each fault of an address is found"
    )
    func addressFindings() throws {
        #expect(addresses("10.0.0.2:7377").examined().findings.isEmpty)
        var unknown = addresses("db2.example:7377")
        unknown.unknown = ["db2.example:7377"]
        #expect(codes(unknown.examined()) == ["address-unknown"])
        #expect(codes(addresses("127.0.0.1:7377").examined()) == ["address-loopback"])
        #expect(codes(addresses().examined()) == ["address-none"])
        var different = addresses("10.0.0.2:7377")
        different.configured = ["10.9.0.1:7377"]
        let found = different.examined().findings
        #expect(found.map(\.code) == ["address-different"])
        #expect(found[0].remedy.hasSuffix("set db1 address=10.9.0.1:7377'"))
        var taken = addresses("10.0.0.2:7377")
        taken.unbindable = [("0.0.0.0:7377", "Address already in use")]
        #expect(codes(taken.examined()) == ["address-unbindable"])
        var zoned = addresses("10.0.0.2:7377")
        zoned.tryListening(on: [try Endpoint("[fe80::1%no0]:7377")])
        #expect(zoned.unbindable.map(\.reason) == ["this host has no such interface"])
    }

    @Test("loopback addresses are correct for a cluster on one machine")
    func oneMachine() {
        var snapshot = addresses("127.0.0.1:7002")
        for index in snapshot.members.indices {
            snapshot.members[index].addresses = ["127.0.0.1:700\(index)"]
        }
        #expect(snapshot.examined().findings.isEmpty)
    }

    private static let trips: UInt64 = 300_000

    private func host(_ name: String, answered: Bool = true, to others: String...) -> MeasuredHost {
        let ways = others.map { Way(to: $0, roundTrip: Self.trips) }
        return MeasuredHost(name: name, answered: answered, release: Release.version, ways: ways)
    }

    private func ways(_ hosts: MeasuredHost...) -> PathSnapshot {
        PathSnapshot(
            selfName: "db1",
            hosts: hosts,
            lease: 500,
            port: 7377
        )
    }

    @Test("a dead address, a way for short datagrams only, and a missing decree are found")
    func reception() {
        func examined(_ answers: Bool, full: Bool, before: Bool, lacks: UInt64? = nil) -> [String] {
            var other = host("db2", to: "db1")
            other.missingDecree = lacks
            other.addresses = [
                MeasuredAddress(
                    address: "10.0.0.2:7377",
                    answers: answers,
                    answersFullSize: full,
                    hasAnswered: before
                )
            ]
            let findings = ways(host("db1", to: "db2"), other).examined().findings
            return findings.map { "\($0.isFault ? "fault" : "remark") \($0.code)" }
        }
        #expect(examined(true, full: true, before: false) == [])
        #expect(examined(false, full: false, before: true) == ["fault way-dead-address"])
        #expect(examined(false, full: false, before: false) == ["remark way-dead-address"])
        #expect(examined(true, full: false, before: true) == ["fault way-narrow"])
        #expect(examined(true, full: true, before: true, lacks: 9) == ["fault way-behind"])
    }

    @Test("silent members, and broken or slow connections are found")
    func pathFindings() {
        let all = ways(
            host("db1", to: "db2", "db3"),
            host("db2", to: "db1", "db3"),
            host("db3", to: "db1", "db2")
        )
        #expect(all.examined().findings.isEmpty)
        #expect(
            all.examined().summary == "6 network paths, with round trips of 0.3ms to 0.3ms"
        )
        let silent = ways(
            host("db1", to: "db2"),
            host("db2", to: "db1"),
            host("db3", answered: false)
        ).examined()
        #expect(codes(silent) == ["way-silent"])
        #expect(silent.findings[0].message == "db3 does not answer this host")
        #expect(silent.findings[0].remedy.contains("for another cluster key"))
        let parted = ways(
            host("db1", to: "db2", "db3"),
            host("db2", to: "db1"),
            host("db3", to: "db1", "db2")
        ).examined()
        #expect(codes(parted) == ["way-parted"])
        #expect(parted.findings[0].message == "db3 does not answer db2")
        var far = all
        far.hosts[1].ways[1].roundTrip = 120_000_000
        let long = far.examined()
        #expect(codes(long) == ["way-long"])
        #expect(long.findings[0].message.contains("from db2 to db3 takes 120ms"))
        #expect(long.findings[0].remedy.contains("'electctl set lease=1200ms'"))
    }

    @Test(
        "a silent member is a remark only if it is an ephemeral observer that is marked as down",
        arguments: [
            (MemberRole.observer, "10min", false, false), (.observer, "10min", true, true),
            (.observer, nil, false, true), (.observer, "soon", false, true),
            (.voter, "10min", false, true), (.witness, "10min", false, true),
        ] as [(MemberRole, String?, Bool, Bool)]
    )
    func scaleIn(role: MemberRole, forgetAfter: String?, isUp: Bool, isFault: Bool) {
        var names = addresses("db2.example:7377")
        names.unknown = ["db2.example:7377"]
        names.members[1].role = role
        names.members[1].up = isUp
        names.members[1].reachable = false
        names.members[1].labels = Labels(
            forgetAfter.map { [Labels.Pair(key: ForgetAfter.label, value: $0)] } ?? []
        )
        var paths = ways(host("db1"), host("db2", answered: false))
        paths.members = names.members
        let findings = names.examined().findings + paths.examined().findings
        #expect(findings.map(\.code) == ["address-unknown", "way-silent"])
        #expect(findings.allSatisfy { $0.isFault == isFault })
    }

    @Test("a label that the cluster does not have is remarked, and one that only it has is not")
    func labels() throws {
        var status = FakeElectd.Samples.status()
        var file = try Configuration(text: "[Cluster]\nName=prod-db", hostName: "db1")
        status.members[0].labels = Labels([
            .init(key: "web", value: "old"), .init(key: "rack", value: "7"),
        ])
        file.labels = [.init(key: "web", value: "old")]
        #expect(examine(.success(file), status: status).findings.isEmpty)
        file.labels[0].value = "new"
        let steps = examine(.success(file), status: status).findings.map(\.remedy)
        #expect(
            steps == [
                "if the file is right, run 'electctl set db1 label=web=new'; otherwise correct the line"
            ]
        )
    }

    @Test("a line that differs from the cluster is named, with the command that applies it")
    func ignoredLines() throws {
        var status = FakeElectd.Samples.status()
        status.settings = ClusterSettings()
        status.settings?.values = [.lease: 2000, .heartbeat: 200, .maxVoters: 5, .preemptAfter: 9]
        let lines = "Role=witness\nPriority=7\n[Election]\nLease=30s\nHeartbeat=3s\nMaxVoters=5"
        let found = examine(.success(try file(lines)), status: status)
        #expect(found.summary == "db1, voter of prod-db" && !found.findings.contains { $0.isFault })
        #expect(
            found.findings.map { $0.remedy.split(separator: "'")[1] } == [
                "electctl set db1 role=witness", "electctl set db1 priority=7",
                "electctl set lease=30s heartbeat=3s", "electctl set lease=30s heartbeat=3s",
            ]
        )
        let message = "electd.conf:8: Lease= has no effect, because the cluster has lease=2s"
        #expect(found.findings.contains { $0.message == message })
        status.members[0].role = .observer
        status.members[0].waitsFor = .voter
        #expect(examine(.success(try file("Role=voter")), status: status).findings.isEmpty)
    }

    @Test("a line that repeats the default gets no advice, and no other line's advice restores it")
    func defaultLines() throws {
        var status = FakeElectd.Samples.status()
        status.members[0].role = .witness
        status.members[0].priority = 7
        status.settings = ClusterSettings()
        status.settings?.values = [
            .lease: 10_000, .heartbeat: 1000, .admission: 1, .autoReplace: 0, .maxVoters: 3,
            .preemptAfter: 9,
        ]
        let lines =
            "Role=voter\nPriority=100\n[Election]\nLease=2s\nHeartbeat=200ms\nAdmission=open\n"
            + "AutoReplace=yes\nMaxVoters=5\nPreemptAfter=0"
        #expect(examine(.success(try file(lines)), status: status).findings.isEmpty)
        let found = examine(.success(try file(lines + "\nHeartbeat=500ms")), status: status)
        #expect(
            found.findings.map { $0.remedy.split(separator: "'")[1] } == [
                "electctl set heartbeat=500ms"
            ]
        )
    }

    @Test("only a missing path between two running members is measured again")
    func missingPath() {
        var members = FakeElectd.Samples.status(FakeElectd.Samples.answer(.unsure)).members
        for index in members.indices { members[index].reachable = true }
        func isRepeated(_ hosts: MeasuredHost...) -> Bool {
            DaemonSnapshot.lacksPath(hosts, of: members)
        }
        #expect(!isRepeated(host("db2", to: "db1", "db3"), host("db3", to: "db1", "db2")))
        #expect(isRepeated(host("db2", to: "db1", "db3"), host("db3", to: "db1")))
        members[2].reachable = false
        #expect(!isRepeated(host("db2", to: "db1"), host("db3", answered: false)))
    }

    @Test(
        "a firewall or the MTU is blamed only if packet loss cannot explain the silence",
        arguments: [
            (0, 50, ["way-parted", "way-narrow"]),
            (50, 50, ["way-parted", "way-narrow", "way-lossy"]),
            (50, 6, ["way-lossy"]),
            (90, 50, ["way-lossy"]),
        ]
    )
    func silenceAndLoss(percent: Int, probes: Int, expected: [String]) {
        var path = MeasuredAddress(
            address: "10.0.0.2:7377",
            answers: true,
            answersFullSize: false,
            hasAnswered: true
        )
        path.probes = probes
        path.lossPercent = percent
        var lossy = host("db2", to: "db1")
        lossy.addresses = [path]
        let all = ways(host("db1", to: "db2", "db3"), lossy, host("db3", to: "db1", "db2"))
        #expect(all.examined().findings.map(\.code) == expected)
    }

    @Test("only the firewall rule that drops datagrams of a member is found")
    func firewall() throws {
        let db2 = try #require(SocketAddress(numericHost: "10.0.0.2", port: 7377))
        func rule(_ policy: String, _ rules: String...) -> String? {
            Firewall(asking: RecordedRules.nft(policy, rules)).rule(dropping: db2, port: 7377)
        }
        #expect(rule("accept") == nil)
        #expect(rule("drop", "tcp dport 22 accept") == "policy drop of chain input")
        #expect(rule("accept", "udp dport 7377 drop") == "udp dport 7377 drop")
        #expect(
            rule("accept", "iif \"lo\" accept", "udp dport { 53, 7000-8000 } counter drop") != nil
        )
        #expect(rule("accept", "udp dport 53 drop") == nil)
        #expect(rule("drop", "udp dport 7377 accept") == nil)
        // Members are let in by address, or because this host has sent something to them.
        #expect(rule("drop", "ip saddr 10.0.0.0/24 accept") == nil)
        #expect(rule("drop", "ip saddr 10.0.1.0/24 accept") != nil)
        #expect(rule("drop", "jump members") == nil)
        #expect(rule("drop", "ct state established,related accept") == nil)
        #expect(rule("accept", "ct state invalid drop") == nil)
        #expect(rule("accept", "ip6 saddr fd77::/64 drop") == nil)
        #expect(rule("drop", "meta l4proto tcp accept", "icmp type echo-request accept") != nil)
        #expect(rule("drop", "meta l4proto { tcp, udp } th dport 7377 accept") == nil)
        let wordy = "udp dport 7377 log prefix \"no accept\" reject comment \"not yet\""
        #expect(rule("accept", wordy) == wordy)
        // iptables-nft uses extensions, whose details the JSON does not show.
        let commented = "udp dport 7377  counter packets 0 bytes 0 drop"
        #expect(rule("accept", commented) == commented)
        #expect(
            rule("accept", "udp dport 7377 counter packets 0 bytes 0 log", commented) == commented
        )
        let invalid = "ct state invalid counter packets 0 bytes 0 drop"
        #expect(rule("accept", invalid) == nil)
        #expect(rule("accept", invalid, commented) == commented)
        // A rule that the parser does not understand leads to no finding.
        #expect(rule("drop", "ip saddr @members accept") == nil)
        #expect(rule("drop", "udp sport 7378 accept") == nil)
        #expect(rule("drop", "udp dport vmap { 7377 : accept } drop") == nil)
        #expect(rule("drop", "ip saddr 10.0.0.1-10.0.0.9 accept") == nil)
        #expect(rule("accept", "udp dport != 7377 drop") == nil)
        #expect(Firewall { _ in "no JSON" }.rule(dropping: db2, port: 7377) == nil)
        #expect(rule("accept", "ip saddr 10.0.0.2 return", "udp dport 7377 drop") == nil)
    }

    @Test(
        "a chain is blamed only for the addresses of its family",
        arguments: [
            ("inet", [true, true]), ("ip", [true, false]), ("ip6", [false, true]),
            ("arp", [false, false]),
        ]
    )
    func firewallFamily(family: String, isBlamed: [Bool]) throws {
        let firewall = Firewall(asking: RecordedRules.nft("drop", [], family: family))
        let hosts: [SocketAddress] = try ["10.0.0.2", "fd77::2"].map {
            try #require(SocketAddress(numericHost: $0, port: 7377))
        }
        #expect(hosts.map { firewall.rule(dropping: $0, port: 7377) != nil } == isBlamed)
        #expect(hosts.map { firewall.rule(droppingAllLike: [$0], port: 7377) != nil } == isBlamed)
        #expect((firewall.rule(droppingAllLike: [], port: 7377) != nil) == (family == "inet"))
    }

    @Test("a host that cannot join names the rule that drops the reply for which it waits")
    func failedJoin() throws {
        var status = FakeElectd.Samples.status(FakeElectd.Samples.answer(.unsure))
        var snapshot = ways()
        let join = [try Endpoint("10.0.0.3"), try Endpoint("db2.example")]
        func found(_ cause: NoLeaderCause, _ policy: String, _ rule: String) -> [String] {
            status.cause = cause.rawValue
            snapshot.nft = RecordedRules.nft(policy, [rule])
            return snapshot.explainFailedJoin(status, at: join).map(\.message)
        }
        func dropped(_ sender: String) -> [String] {
            [
                "the firewall of this host drops what \(sender) sends to UDP port 7377: "
                    + "policy drop of chain input"
            ]
        }
        #expect(found(.noDecree, "drop", "tcp dport 22 accept") == dropped("every host"))
        #expect(found(.genesis, "drop", "tcp dport 22 accept") == dropped("every host"))
        #expect(found(.noDecree, "drop", "ip saddr 10.0.1.0/24 accept") == dropped("10.0.0.3"))
        #expect(found(.noDecree, "drop", "ip saddr 10.0.0.0/24 accept") == [])
        #expect(found(.noDecree, "drop", "ct state established,related accept") == [])
        #expect(found(.noQuorum, "drop", "tcp dport 22 accept") == [])
        // A member has answered, so only the leader's reply can be missing.
        snapshot.members = FakeElectd.Samples.status().members
        #expect(found(.notMember, "drop", "ip saddr 10.0.0.3 accept") == [])
        snapshot.members[1].reachable = false
        #expect(found(.notMember, "drop", "ip saddr 10.0.0.3 accept") == dropped("10.0.0.2"))
    }

    @Test("an active firewall manager is named only for the ports that it does not open")
    func firewallManagers() {
        func closed(_ outputs: [String: String]) -> [String] {
            ClosedPort.all(among: [7377, 7378], on: ["eth1"]) { outputs[$0.last ?? ""] }
                .map { "\($0.message); \($0.remedy)" }
        }
        func remark(_ manager: String, _ port: Int, _ command: String) -> String {
            "\(manager) is active, and may keep other hosts from reaching UDP port \(port); "
                + "to open it, run '\(command)'"
        }
        func remark(zone: String) -> String {
            let command = "firewall-cmd --zone=\(zone) --add-port=7377/udp"
            return remark("firewalld", 7377, "\(command) && \(command) --permanent")
        }
        #expect(closed([:]).isEmpty && closed(["status": "Status: inactive\n"]).isEmpty)
        let ufw = "Status: active\n\n7377/udp  ALLOW  Anywhere\n7378/tcp  ALLOW  Anywhere\n"
        #expect(closed(["status": ufw]) == [remark("ufw", 7378, "ufw allow 7378/udp")])
        var firewalld = ["firewalld.service": "active", "--query-port=7378/udp": "yes"]
        firewalld["--get-default-zone"] = "public\n"
        #expect(closed(firewalld) == [remark(zone: "public")])
        firewalld["--get-zone-of-interface=eth1"] = "work\n"
        #expect(closed(firewalld) == [remark(zone: "work")])
    }

    @Test("a host that does not receive its own datagrams does not blame the others")
    func deaf() {
        var snapshot = ways(host("db1", to: "db2"), host("db2", answered: false))
        snapshot.members = FakeElectd.Samples.status().members
        #expect(codes(snapshot.examined()) == ["way-silent"])
        snapshot.nft = RecordedRules.nft("accept", ["iifname \"eth0\" udp dport 7377 drop"])
        #expect(codes(snapshot.examined()) == ["firewall"])
        snapshot.own = [OwnAddress(address: "10.0.0.1:7377", heard: true)]
        snapshot.nft = { _ in nil }
        #expect(codes(snapshot.examined()) == ["way-silent"])
        snapshot.own[0].heard = false
        #expect(codes(snapshot.examined()) == ["way-deaf"])
        snapshot.nft = RecordedRules.nft("accept", ["udp dport 7377 drop"])
        #expect(codes(snapshot.examined()) == ["way-deaf", "firewall"])
    }
}
