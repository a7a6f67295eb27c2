// SPDX-License-Identifier: Apache-2.0

import Control
import FakeElectd
import ForkIsolation
import Glibc
import Testing

@testable import MaintenanceCommands

/// Each command against a fake electd: the request that it sends, and the text that it prints.
@Suite("electctl commands that change the cluster", .startsProcesses)
struct ChangingTests {
    private let directory: TemporaryDirectory

    init() throws { directory = try TemporaryDirectory() }

    /// Runs electctl against an electd that makes every change. Returns the request and the output.
    private func run(_ arguments: String) throws -> (asked: ChangeRequest?, said: String) {
        let directory = try TemporaryDirectory()
        let reply = ChangeReply(decree: 422, epoch: 418).reply()
        var status = MaintenanceCheck.healthy.status
        status.members[1].labels = Labels([
            .init(key: "rack", value: "4"), .init(key: "url", value: "old"),
        ])
        let present = StatusReply(status: status).reply()
        let daemon = try FakeDaemon(in: directory.path) { _, call in
            if case .getStatus = call.request { return [.send(present)] }
            if case .measure = call.request {
                return [
                    .send(MeasureReply(hosts: MaintenanceCheck.healthy.probes, setup: nil).reply())
                ]
            }
            if case .getTiming = call.request {
                let timing = TimingReply(
                    lease: 2000,
                    heartbeat: 400,
                    drift: 0,
                    measured: [],
                    bounds: []
                )
                return [.send(timing.reply())]
            }
            return [.send(reply)]
        }
        let said = try electctl(arguments, environment: "ELECTD_SOCKET='\(daemon.socket)'")
        for case .change(let asked) in daemon.calls.reversed().map(\.request) {
            return (asked, said)
        }
        return (nil, said)
    }

    @Test(
        "each command requests its change, and prints the decree",
        arguments: [
            ("add db4", Change.addMember(name: "db4", role: .voter), "db4 may join as voter"),
            (
                "add db4 --role observer", .addMember(name: "db4", role: .observer),
                "db4 may join as observer"
            ),
            ("remove db3", .removeMember(name: "db3"), "db3 is removed"),
            (
                "replace db3 --by db4", .replaceMember(name: "db3", by: "db4"),
                "db4 has replaced the former member db3"
            ),
            ("drain", .drain(name: nil), "this host is drained"),
            ("drain db2", .drain(name: "db2"), "db2 is drained"),
            ("undrain", .undrain(name: nil), "this host may lead again"),
            ("undrain db2", .undrain(name: "db2"), "db2 may lead again"),
            (
                "pause --for 10min", .pause(milliseconds: 600_000),
                "automatic changes of the leader are paused for 10min"
            ),
            ("resume", .resume, "the pause is over"),
        ]
    )
    func verbs(arguments: String, change: Change, sentence: String) throws {
        let (asked, said) = try run(arguments)
        #expect(asked == ChangeRequest(change, timeoutMilliseconds: 130_000))
        #expect(said == "\(sentence), by decree 422\nexit 0\n")
        #expect(try run("\(arguments) -q").said == "exit 0\n")
        #expect(
            try run("\(arguments) --json").said == #"{"decree":422,"epoch":418}"# + "\nexit 0\n"
        )
        #expect(try run("\(arguments) --timeout 0").asked == ChangeRequest(change))
    }

    @Test("set lease= alone also sends a heartbeat if the present one does not fit")
    func leaseAlone() throws {
        let (asked, said) = try run("set lease=600ms")
        #expect(try asked == run("set lease=600ms heartbeat=60ms").asked)
        #expect(said == "set lease=600ms and, to fit it, heartbeat=60ms, by decree 422\nexit 0\n")
        #expect(try run("set lease=1200ms").said == "set lease=1200ms, by decree 422\nexit 0\n")
    }

    @Test("set NAME KEY=VALUE changes a member")
    func member() throws {
        let (asked, said) = try run(
            "set db2 priority=50 role=witness address=10.0.0.2,[fd00::2]:7 label=url=a=b label=z=1"
        )
        var settings = MemberSettings()
        settings.priority = 50
        settings.role = .witness
        settings.addresses = ["10.0.0.2:7377", "[fd00::2]:7"]
        settings.labels = Labels([
            .init(key: "rack", value: "4"), .init(key: "url", value: "a=b"),
            .init(key: "z", value: "1"),
        ])
        settings.labelKeys = ["url", "z"]
        #expect(asked?.change == .setMember(name: "db2", settings))
        #expect(said.hasPrefix("set db2 priority=50 role=witness "), "\(said)")
        var none = MemberSettings()
        none.labels = Labels()
        #expect(try run("set db2 label=").asked?.change == .setMember(name: "db2", none))
    }

    @Test(
        "setting a label keeps the other labels",
        arguments: [
            ("label=zone=b", ["rack=4", "url=old", "zone=b"]), ("label=url=", ["rack=4"]),
            ("label=url=new label=rack=", ["url=new"]), ("label= label=zone=b", ["zone=b"]),
            ("label=none=", ["rack=4", "url=old"]),
        ]
    )
    func labels(words: String, labels: [String]) throws {
        guard case .setMember("db2", let settings)? = try run("set db2 \(words)").asked?.change
        else {
            Issue.record("nothing was asked")
            return
        }
        #expect(settings.labels?.pairs.map { "\($0.key)=\($0.value)" } == labels)
    }

    @Test("set KEY=VALUE changes the settings of the cluster")
    func cluster() throws {
        var settings = ClusterSettings()
        settings.lease = 300
        settings.heartbeat = 60
        #expect(try run("set lease=300ms heartbeat=60ms").asked?.change == .set(settings))
        var others = ClusterSettings()
        others.drift = 500
        others.autoPromote = false
        others.autoReplace = true
        others.maxVoters = 5
        others.downAfter = 10_000
        others.admission = .approve
        others.preemptAfter = 0
        others.protocolVersion = 1
        let words = """
            drift=500ppm auto-promote=no auto-replace=yes max-voters=5 down-after=10s \
            admission=approve preempt-after=0 protocol=1
            """
        #expect(try run("set \(words)").asked?.change == .set(others))
    }

    @Test(
        "an invalid command exits with 2, says how to correct it, and sends nothing to electd",
        arguments: [
            (
                "set db2",
                "there is nothing to set for db2: write a value, as in: set db2 priority=50"
            ),
            ("set db2 priority=many", "priority= 'many' must be a whole number from 0 to 1000"),
            ("set db2 priority=1001", "priority= '1001' must be a whole number from 0 to 1000"),
            (
                "set db2 address=",
                "address= is empty: write at least one address, as in address=10.0.0.1:7377"
            ),
            ("set lease=1s lease=2s", "lease= is given twice: write it once"),
            ("set db2 role=voter role=witness", "role= is given twice: write it once"),
            ("set leese=1s", "the cluster has no setting leese=; did you mean lease=1s?"),
            ("set lease", "'lease' has no value: write lease=VALUE"),
            ("set lease 300ms", "'lease' has no value: write lease=300ms"),
            (
                "set colour=1s",
                "the cluster has no setting colour=; run 'electctl set --help' for a list"
            ),
            ("set db2 role=boss", "role= 'boss' is not a role: write voter, observer or witness"),
            (
                "set db2 address=192.168.001.010",
                "address= '192.168.001.010' has leading zeros, which some programs read as octal "
                    + "numbers: write 192.168.1.10"
            ),
            (
                "set db2 address=0.0.0.0",
                "address= '0.0.0.0:7377' stands for all addresses of a host: write one that others "
                    + "reach"
            ),
            (
                "set db2 lease=300ms",
                "a member has no setting lease=; it has role=, priority=, address= and label="
            ),
            (
                "set priority=5",
                "the cluster has no setting priority=; for a member, write its name first, as in: "
                    + "set db2 priority=5"
            ),
            (
                "set lease=soon",
                "lease= 'soon' is not a time: write a number and a unit, as in 500ms, 2s or "
                    + "1min 30s"
            ),
            ("set lease=1.5ms", "lease= '1.5ms' must be whole milliseconds, as in 300ms"),
            (
                "set lease=300ms heartbeat",
                "'heartbeat' has no value: write key=value, as in lease=300ms"
            ),
            ("set auto-promote=2", "auto-promote= '2' is neither yes nor no"),
            (
                "set admission=shut",
                "admission= 'shut' is not a rule of admission: write open or approve"
            ),
            (
                "remove db2 --force </dev/null",
                "--force needs a confirmation, and there is no terminal: add --yes"
            ),
        ]
    )
    func usage(arguments: String, sentence: String) throws {
        let (asked, said) = try run(arguments)
        #expect(said == "electctl: \(sentence)\nexit 2\n")
        #expect(asked == nil)
    }

    @Test("--force needs --yes, or a \"yes\" on the terminal")
    func force() throws {
        let change = Change.removeMember(name: "db3")
        let forced = ChangeRequest(change, force: true, timeoutMilliseconds: 130_000)
        #expect(try run("remove db3 --force --yes </dev/null").asked == forced)
        // script(1) gives a terminal to what it runs.
        func typed(_ answer: String) throws -> (asked: ChangeRequest?, said: String) {
            let directory = try TemporaryDirectory()
            let reply = ChangeReply(decree: 422, epoch: 418).reply()
            let daemon = try FakeDaemon(in: directory.path) { _, _ in [.send(reply)] }
            let said = try electctl(
                "remove db3 --force",
                environment: "ELECTD_SOCKET='\(daemon.socket)'",
                typing: answer
            )
            guard case .change(let asked)? = daemon.calls.last?.request else { return (nil, said) }
            return (asked, said)
        }
        let yes = try typed("yes")
        #expect(yes.asked == forced)
        #expect(yes.said.contains("only as many voters as a majority needs"), "\(yes.said)")
        #expect(yes.said.contains("db3 is removed, by decree 422"), "\(yes.said)")
        let no = try typed("y")
        #expect(no.asked == nil)
        #expect(no.said.contains("electctl: nothing was changed"), "\(no.said)")
        #expect(no.said.hasSuffix("exit 5\n"), "\(no.said)")
    }

    @Test("a refused change exits with 5 and prints the reason")
    func refused() throws {
        let sentence =
            "this change would leave 1 of 2 voters reachable, and a majority is 2; start the others first"
        let daemon = try FakeDaemon(in: directory.path) { _, _ in
            [.send(ControlError.refused(sentence).reply())]
        }
        #expect(
            try electctl("remove db3 --socket \(daemon.socket)")
                == "electctl: \(sentence)\nexit 5\n"
        )
    }

    @Test(
        "unlock tries again after a temporary refusal, and after no other",
        arguments: [
            (TemporaryRefusal.reply("in other words"), 0),
            (ControlError.refused("too many commands wait; try again in a moment").reply(), 5),
            (ControlError.refused("in other words").reply(), 5),
        ]
    )
    func postponed(refusal: [UInt8], exit: Int) throws {
        let status = StatusReply(status: Samples.status()).reply()
        let made = ChangeReply(decree: 422, epoch: 418).reply()
        let daemon = try FakeDaemon(in: directory.path) { connection, call in
            guard case .change = call.request else { return [.send(status)] }
            // The first connection has asked for the status.
            return [.send(connection == 1 ? refusal : made)]
        }
        let said = try electctl("unlock backup --socket \(daemon.socket)")
        let changes = daemon.calls.count { if case .change = $0.request { true } else { false } }
        #expect(changes == (exit == 0 ? 2 : 1))
        #expect(said.hasSuffix(exit == 0 ? "is not held\nexit 0\n" : "exit 5\n"), "\(said)")
    }

    @Test("transfer --wait waits for the lease of the new leader")
    func transfer() throws {
        let daemon = try FakeDaemon(in: directory.path) { _, call in
            if case .transfer = call.request {
                return [.send(TransferReply(from: "db1", to: "db2", epoch: 418).reply())]
            }
            return [.send(Samples.answer().reply())]
        }
        #expect(
            try electctl("transfer --wait --socket \(daemon.socket)")
                == "db2 leads now, under epoch 418; it was db1\nexit 0\n"
        )
        guard case .waitLeader(let wait)? = daemon.calls.last?.request else {
            Issue.record("\(daemon.calls)")
            return
        }
        #expect(wait.wanted == .anyone && wait.afterEpoch == 417)
    }

    @Test("--timeout limits the decree and the lease together")
    func transferAndWaitInTime() throws {
        let directory = try TemporaryDirectory()
        let daemon = try FakeDaemon(in: directory.path) { _, call in
            guard case .transfer = call.request else {
                return [.send(Samples.answer(.follower, leader: "db3", epoch: 419).reply())]
            }
            usleep(20_000)
            return [.send(TransferReply(from: "db2", to: "db3", epoch: 419).reply())]
        }
        _ = try electctl("transfer --wait --timeout 10s --socket \(daemon.socket)")
        guard case .waitLeader(let wait) = daemon.calls.last?.request else {
            Issue.record("it was asked \(daemon.calls)")
            return
        }
        #expect(wait.timeoutMilliseconds <= 9_981, "of ten seconds twenty milliseconds were over")
        #expect(wait.timeoutMilliseconds > 0, "0 is forever")
    }

    @Test("transfer --wait stops waiting if another host leads instead")
    func overtaken() throws {
        let daemon = try FakeDaemon(in: directory.path) { _, call in
            if case .transfer = call.request {
                return [.send(TransferReply(from: "db1", to: "db3", epoch: 417).reply())]
            }
            return [.send(Samples.answer().reply())]
        }
        #expect(
            try electctl("transfer --wait --socket \(daemon.socket)") == """
                electctl: db3 did not take over, so db2 leads instead, under epoch 418; \
                'electctl status' shows whether db3 still answers
                exit 1

                """
        )
    }
}
