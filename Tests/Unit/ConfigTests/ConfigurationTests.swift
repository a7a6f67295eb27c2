// SPDX-License-Identifier: Apache-2.0

import Control
import ElectTypes
import JobTypes
import Testing

@testable import Config

private let comment =
    "has a comment after its value: write the comment on its own line, or put the whole value in quotes"

@Suite("electd.conf")
struct ConfigurationTests {
    private func read(_ text: String) throws(ConfigurationError) -> Configuration {
        try Configuration(text: text, hostName: "db1")
    }

    private func problems(_ text: String) -> [String] {
        do {
            let configuration = try read(text)
            Issue.record("this was accepted: \(configuration)")
            return []
        } catch {
            return error.problems.map(\.description)
        }
    }

    private func problem(_ section: String, _ line: String) -> String {
        let text = "[Cluster]\nName=prod\n[\(section)]\n\(line)\n"
        return problems(text).joined(separator: "\n")
    }

    @Test("a file needs only the name of the cluster")
    func defaults() throws {
        let configuration = try read("[Cluster]\nName=prod-db\n")
        #expect(configuration.clusterName == "prod-db")
        #expect(configuration.clusterKeyPath == "/etc/electd/cluster.key")
        #expect(configuration.nodeName == "db1")
        #expect(configuration.listen.map(\.description) == ["0.0.0.0:7377", "[::]:7377"])
        #expect(configuration.addresses.isEmpty && configuration.join.isEmpty)
        #expect(configuration.role == .voter && configuration.priority == 100)
        #expect(configuration.labels.isEmpty)
        #expect(configuration.lease == .seconds(2))
        #expect(configuration.heartbeat == .milliseconds(200))
        #expect(configuration.maxVoters == 5 && configuration.moveAfter == .seconds(30))
        #expect(configuration.admission == .open && configuration.autoReplace)
        #expect(configuration.preemptAfter == .zero)
        #expect(configuration.stateDirectory == "/var/lib/electd")
        #expect(configuration.runtimeDirectory == "/run/electd")
    }

    @Test("every key is read")
    func everyKey() throws {
        let configuration = try read(
            """
            [Cluster]
            Name=prod-db
            Key=/etc/electd/other.key
            Join=10.0.0.1:7377 db2
            [Node]
            Name=db3.example
            Listen=127.0.0.1:7001 [::1]:7001
            Address=10.0.0.3:7377 \\
            # the second network
                192.168.7.3
            Role=witness
            Priority=0
            Label=url=postgres://10.0.0.3:5432/db?a=b
            Label="zone=north west"
            HoldLimit=2s
            [Election]
            Lease=20ms
            Heartbeat=4ms
            Admission=approve
            AutoReplace=no
            MaxVoters=5
            PreemptAfter=30s
            RestartGrace=1min
            [Ready]
            Unit=gone.service
            Unit=
            Unit=a.service b@1.service a.service
            Link=eth1
            Command=redis-cli -a secret ping
            Program=run
            Interval=2s
            Failures=3
            User=redis
            Strict=True
            [Paths]
            State=/srv/electd
            Runtime=/run/user/1000/electd
            [Switch]
            Fence=a.service b@1.service,c.service
            StopGuard=7ms
            MoveAfter=2min
            """
        )
        #expect(configuration.clusterKeyPath == "/etc/electd/other.key")
        #expect(configuration.join.map(\.description) == ["10.0.0.1:7377", "db2:7377"])
        #expect(configuration.nodeName == "db3.example")
        #expect(configuration.listen.map(\.description) == ["127.0.0.1:7001", "[::1]:7001"])
        #expect(
            configuration.addresses.map(\.description) == ["10.0.0.3:7377", "192.168.7.3:7377"]
        )
        #expect(configuration.role == .witness && configuration.priority == 0)
        #expect(
            configuration.labels == [
                Labels.Pair(key: "url", value: "postgres://10.0.0.3:5432/db?a=b"),
                Labels.Pair(key: "zone", value: "north west"),
            ]
        )
        #expect(configuration.lease == .milliseconds(20))
        #expect(configuration.heartbeat == .milliseconds(4))
        #expect(configuration.stateDirectory == "/srv/electd")
        #expect(configuration.runtimeDirectory == "/run/user/1000/electd")
        #expect(configuration.admission == .approve && !configuration.autoReplace)
        #expect(configuration.maxVoters == 5)
        #expect(configuration.preemptAfter == .seconds(30))
        #expect(configuration.restartGrace == .seconds(60))
        #expect(configuration.fence == ["a.service", "b@1.service", "c.service"])
        #expect(configuration.stopGuard == .milliseconds(7))
        #expect(configuration.moveAfter == .seconds(120))
        #expect(configuration.holdLimit == .seconds(2))
        let ready = configuration.ready
        #expect(
            ready.conditions.map(\.description) == [
                "Unit=a.service", "Unit=b@1.service", "Link=eth1", "Command=redis-cli",
                "Program=run",
            ]
        )
        #expect(ready.values(of: .command) == ["redis-cli -a secret ping"])
        #expect(ready.interval == .seconds(2) && ready.failures == 3)
        #expect(ready.user == "redis" && ready.isStrict)
        #expect(configuration.places[.address]?.description == "electd.conf:8")
        #expect(Set(configuration.places.keys) == Set(ConfigurationKey.allCases))
    }

    @Test("a condition that cannot be checked is refused")
    func wrongConditions() {
        #expect(problem("Ready", "Unit=a'b").contains("is not a unit"))
    }

    @Test("a unit name that systemd would reject gets a warning, and the file is accepted")
    func invalidUnitNames() throws {
        let text: String = """
            [Cluster]
            Name=c
            [Ready]
            Unit=haproxy db@main.service häproxy.service
            [Switch]
            Fence=redis.service redis*.service redis@%i.service
            """
        let warnings: [String] = try Configuration(text: text, hostName: "db1").invalidUnitNames
        let expected: [String] = [
            "Fence= has 'redis*.service'", "Fence= has 'redis@%i.service'",
            "Unit= has 'häproxy.service'",
        ]
        #expect(warnings.map { String($0.prefix { $0 != "," }) } == expected)
    }

    @Test("a message shows the invisible character that makes a name unknown")
    func invisible() {
        #expect(problem("Node", "Priority\u{200B}=1").contains("unknown key Priority<U+200B>="))
        #expect(problem("Node\u{200B}", "Priority=1").contains("unknown section [Node<U+200B>]"))
        #expect(problem("Switch", "Fence=a.service\u{200B}").contains("a.service<U+200B>"))
        #expect(problem("Ready", "Link=10.0.0.1/24").contains("is not a network interface"))
        #expect(problem("Ready", "Program=Link=eth1").contains("Program="))
        #expect(problem("Ready", "Program=electd:switch").contains("Program="))
        #expect(problem("Ready", "Failures=0").contains("from 1 to 100"))
        #expect(problem("Ready", "Interval=1ms").contains("out of range"))
    }

    @Test("lists grow, later values win, and an empty value removes earlier ones")
    func assignments() throws {
        let configuration = try read(
            """
            [Cluster]
            Name=one
            Join=a
            Join=b c
            Name=two
            [Node]
            Listen=127.0.0.1:1
            Listen=127.0.0.1:2
            Address=10.0.0.1
            Address=
            Address=10.0.0.2
            Priority=7
            Priority=
            Label=k=1
            Label=l=2
            Label=k=3
            [Election]
            Lease=1s
            Lease=
            """
        )
        #expect(configuration.clusterName == "two")
        #expect(configuration.join.map(\.host) == ["a", "b", "c"])
        #expect(configuration.listen.map(\.port) == [1, 2])
        #expect(configuration.addresses.map(\.host) == ["10.0.0.2"])
        #expect(configuration.priority == 100)
        #expect(configuration.labels.map { "\($0.key)=\($0.value)" } == ["l=2", "k=3"])
        #expect(configuration.lease == .seconds(2))
    }

    @Test("a removed cluster name is missing")
    func noClusterName() {
        let missing =
            "electd.conf: the name of the cluster is missing: run 'electctl create' or 'join', or add Name= to [Cluster]"
        for text in ["[Cluster]\nName=\n", "[Cluster]\nName=one\nName=\n"] {
            #expect(problems(text) == [missing])
        }
    }

    @Test("the default heartbeat is a tenth of the lease")
    func heartbeatFollows() throws {
        let configuration = try read("[Cluster]\nName=c\n[Election]\nLease=20ms\n")
        #expect(configuration.heartbeat == .milliseconds(2))
    }

    @Test("all problems are reported in the order of the lines")
    func allProblems() {
        let text = """
            [Cluster]
            Nmae=prod
            [Nodes]
            Name=db1
            [Node]
            Priority=1001
            nonsense
            """
        #expect(
            problems(text) == [
                "electd.conf:2: unknown key Nmae= in [Cluster]; its keys are Name, Key and Join",
                "electd.conf:3: unknown section [Nodes]; the sections are [Cluster], [Node], [Election], [Ready], [Paths] and [Switch]",
                "electd.conf:6: Priority= '1001' must be a whole number from 0 to 1000",
                "electd.conf:7: 'nonsense' is neither a [Section] nor a Key=value",
                "electd.conf: the name of the cluster is missing: run 'electctl create' or 'join', or add Name= to [Cluster]",
            ]
        )
    }

    @Test(
        "an invalid value is refused with advice",
        arguments: [
            (
                "Node", "Name=-db1",
                "Name= '-db1' is not a valid name: use at most 63 letters, digits, hyphens and dots, and begin with a letter or a digit"
            ),
            (
                "Node", "Name=db_1",
                "Name= 'db_1' is not a valid name: use at most 63 letters, digits, hyphens and dots, and begin with a letter or a digit"
            ),
            (
                "Node", "Name=db1  # the first",
                "Name= \(comment)"
            ),
            ("Cluster", "Key=/etc/electd/cluster.key   # the same everywhere", "Key= \(comment)"),
            ("Cluster", "Key=\"/etc/electd/cluster.key\" ; the same", "Key= \(comment)"),
            ("Cluster", "Join=db1 db2 # and more", "Join= \(comment)"),
            ("Cluster", "Join=# none yet", "Join= \(comment)"),
            ("Node", "Label=zone=a\t#rack 4", "Label= \(comment)"),
            ("Node", "Label=zone= # none yet", "Label= \(comment)"),
            ("Election", "Lease=1s ; long", "Lease= \(comment)"),
            ("Paths", "State=/srv/electd # on the SSD", "State= \(comment)"),
            ("Paths", "Runtime=/run/e # short", "Runtime= \(comment)"),
            ("Node", "Name='db1", "Name= has an opening quote without a closing one"),
            ("Node", "Label=note=\"x y", "Label= has an opening quote without a closing one"),
            ("Node", "Address='10.0.0.1", "Address= has an opening quote without a closing one"),
            (
                "Node", "Name=db\u{200B}1",
                "Name= 'db<U+200B>1' is not a valid name: use at most 63 letters, digits, hyphens and dots, and begin with a letter or a digit"
            ),
            (
                "Paths", "State=/srv/elect\u{AD}d",
                "State= '/srv/elect<U+00AD>d' contains an invisible character: type it again"
            ),
            (
                "Node", "Listen=0.0.0.0:7377 127.0.0.1:7377",
                "Listen= contains 0.0.0.0:7377 and 127.0.0.1:7377, which overlap: remove one of them"
            ),
            (
                "Node", "Listen=[fd00::1] [FD00:0::1]:7377",
                "Listen= contains [fd00::1]:7377 and [FD00:0::1]:7377, which overlap: remove one of them"
            ),
            (
                "Node", "Role=Voter",
                "Role= 'Voter' is not a role: write voter, observer or witness"
            ),
            (
                "Node", "Priority=-1",
                "Priority= '-1' must be a whole number from 0 to 1000"
            ),
            (
                "Node", "Listen=localhost",
                "Listen= contains the name localhost:7377: write an address of this host, or 0.0.0.0 or [::]"
            ),
            (
                "Node", "Address=0.0.0.0",
                "Address= '0.0.0.0:7377' stands for all addresses of a host: write one that others reach"
            ),
            (
                "Node", "Address=::1",
                "Address= '::1' is an IPv6 address and needs brackets, as in [fd00::1]:7377"
            ),
            (
                "Node", "Label=url",
                "Label= 'url' is not a label: write key=value, as in url=https://db1.example"
            ),
            (
                "Node", "Label=u l=1",
                "Label= 'u l' is not the key of a label: use at most 63 letters, digits, hyphens, dots and underscores"
            ),
            (
                "Node", "Label=electd.forget-after=soon",
                "Label= the label 'electd.forget-after' must be a time above 0, as in electd.forget-after=10min"
            ),
            ("Election", "Lease=10ms", "Lease= '10ms' is out of range: from 20ms to 1min"),
            ("Election", "Lease=61s", "Lease= '61s' is out of range: from 20ms to 1min"),
            (
                "Election", "Lease=500",
                "Lease= '500' is out of range: from 20ms to 1min; a number without a unit counts seconds"
            ),
            (
                "Election", "Lease=20.5ms",
                "Lease= '20.5ms' must be whole milliseconds, as in 300ms"
            ),
            (
                "Election", "Lease=0.5 sek",
                "Lease= '0.5 sek' has no known unit: the units are us, ms, s, min, h and d, as in 1min 30s"
            ),
            (
                "Election", "Admission=closed",
                "Admission= 'closed' is not a rule of admission: write open or approve"
            ),
            ("Election", "AutoReplace=maybe", "AutoReplace= 'maybe' is neither yes nor no"),
            ("Election", "PreemptAfter=2d", "PreemptAfter= '2d' is out of range: from 0 to 1d"),
            ("Election", "Heartbeat=500us", "Heartbeat= '500us' is out of range: from 1ms to 20s"),
            (
                "Election", "Heartbeat=700ms",
                "Heartbeat=700ms is too long for a lease of 2s: two heartbeats may be lost during a lease, so use at most 666ms; a tenth of the lease is usual"
            ),
            (
                "Paths", "State=electd",
                "State= 'electd' must be an absolute path, which begins with a slash"
            ),
        ]
    )
    func values(section: String, line: String, message: String) {
        #expect(problem(section, line) == "electd.conf:4: \(message)")
    }

    @Test(
        "names, labels and the runtime path have a limit"
    )
    func bounds() throws {
        let name = String(repeating: "n", count: 63)
        #expect(try read("[Cluster]\nName=\(name)").clusterName == name)
        #expect(problem("Node", "Name=\(name)n").contains("at most 63"))
        let labels = (1...17).map { "Label=k\($0)=v" }.joined(separator: "\n")
        #expect(
            problem("Node", labels)
                == "electd.conf:20: Label= is the 17th label: a host can have at most 16"
        )
        let path = "/" + String(repeating: "p", count: 90)
        #expect(
            problem("Paths", "Runtime=\(path)")
                == "electd.conf:4: Runtime= is too long for the path of a Unix socket: use at most 90 bytes"
        )
    }

    @Test("a host name that is not a valid name requires Name=")
    func hostName() {
        #expect(throws: ConfigurationError.self) {
            try Configuration(text: "[Cluster]\nName=c", hostName: "my_host")
        }
        #expect(throws: Never.self) {
            try Configuration(text: "[Cluster]\nName=c\n[Node]\nName=h", hostName: "my_host")
        }
    }

    @Test(
        "a label is read as Environment= of systemd reads a variable",
        arguments: [
            (#"note="x y""#, "x y"), (#""note=x y""#, "x y"), ("note='x y'", "x y"),
            ("note=x y", "x y"), (#"note="room # 5""#, "room # 5"), ("note=#5", "#5"),
            ("note=a;b", "a;b"), ("note=it's", "it's"), (#"note={"a": 1}"#, #"{"a": 1}"#),
            ("note=", ""),
        ]
    )
    func labels(text: String, value: String) throws {
        let labels = try read("[Cluster]\nName=c\n[Node]\nLabel=\(text)\n").labels
        #expect(labels == [Labels.Pair(key: "note", value: value)])
    }

    @Test(
        "items of a list are separated by white space or commas",
        arguments: ["a,b", "a, b", "a b", "'a' b,", "'a b'"]
    )
    func lists(text: String) throws {
        let join = try read("[Cluster]\nName=c\nJoin=\(text)\n").join
        #expect(join.map(\.host) == ["a", "b"])
    }

    @Test("one port on several addresses, and several ports on one, are valid")
    func listen() throws {
        let text = "0.0.0.0:1 127.0.0.1:2 [::]:1 [fe80::1%a]:2 [fe80::1%b]:2 10.0.0.1:2"
        let listen = try read("[Cluster]\nName=c\n[Node]\nListen=\(text)\n").listen
        #expect(listen.map(\.description).joined(separator: " ") == text)
    }

    @Test("a changed socket or path needs a restart; a name, priority or label does not")
    func changes() throws {
        let old = try read("[Cluster]\nName=c\n")
        let new = try read(
            "[Cluster]\nName=d\n[Node]\nPriority=5\nListen=127.0.0.1\nLabel=a=b\n[Paths]\nState=/s\n"
        )
        #expect(new.changesNeedingRestart(from: old) == [.listen, .state])
        #expect(old.changesNeedingRestart(from: old).isEmpty)
    }
}
