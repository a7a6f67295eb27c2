// SPDX-License-Identifier: Apache-2.0

import ArgumentParser
import Control
import ElectClient
import ElectTypes
import FakeElectd
import ForkIsolation
import FoundationEssentials
import LongTests
import Testing

@testable import QueryCommands
@testable import SetupCommands

/// The real program against a fake electd. Output and status are compared as a whole.
@Suite("electctl", .startsProcesses)
struct CommandTests {
    private let directory: TemporaryDirectory

    init() throws { directory = try TemporaryDirectory() }

    /// Runs electctl against a daemon that answers every call with these bytes.
    private func run(_ arguments: String, _ replies: [UInt8]...) throws -> String {
        let directory = try TemporaryDirectory()
        let daemon = try FakeDaemon(in: directory.path) { _, _ in replies.map { .send($0) } }
        return try electctl(arguments, environment: "ELECTD_SOCKET='\(daemon.socket)'")
    }

    @Test(
        "is-leader has three answers, each with its word and its status",
        arguments: [
            (Role.leader, "leader\nexit 0\n"), (.follower, "follower\nexit 3\n"),
            (.unsure, "unsure\nexit 4\n"),
        ]
    )
    func isLeader(role: Role, output: String) throws {
        let reply = Samples.answer(role).reply()
        #expect(try run("is-leader", reply) == output)
        let status = try #require(output.split(separator: "\n").last)
        #expect(try run("is-leader -q", reply) == "\(status)\n")
    }

    @Test("an expired lease is unsure, whatever electd replied")
    func endedLease() throws {
        let reply = Samples.answer(.leader, left: 0).reply()
        #expect(try run("is-leader", reply) == "unsure\nexit 4\n")
    }

    @Test("--quiet hides the leader's name, but not the fields of --print")
    func quietWithFields() throws {
        let reply = Samples.answer().reply()
        #expect(try run("wait-leader -q", reply) == "exit 0\n")
        #expect(try run("wait-leader -q --print host", reply) == "10.0.0.2\nexit 0\n")
    }

    @Test("the answer is unsure if no daemon gives one")
    func noAnswer() throws {
        let directory = try TemporaryDirectory()
        let hung = try FakeDaemon(in: directory.path) { _, _ in [] }
        for daemon in [
            "--socket \(directory.path)/absent", "--socket \(hung.socket) --timeout 10ms",
            "--instance absent",
        ] {
            func output(_ query: String) throws -> String {
                try electctl("\(query) \(daemon) 2>/dev/null")
            }
            #expect(try output("is-leader") == "unsure\nexit 69\n")
            #expect(try output("is-leader -q") == "exit 69\n")
            #expect(try output("is-leader >/dev/full") == "exit 69\n")
            #expect(try output("leader") == "exit 69\n")
            for text in try ["leader --json", "is-leader --json -q"].map(output) {
                #expect(text.hasPrefix(#"{"role":"unsure","leader":null,"#), "\(text)")
                #expect(text.hasSuffix("}\nexit 69\n"), "\(text)")
            }
        }
    }

    @Test("leader prints one name, or nothing")
    func leader() throws {
        #expect(try run("leader", Samples.answer().reply()) == "db2\nexit 0\n")
        #expect(
            try run("leader", Samples.answer(.unsure).reply()) == """
                electctl: this host does not know who leads; run 'electctl status' to see why
                exit 4

                """
        )
        #expect(try run("leader 2>/dev/null", Samples.answer(.unsure).reply()) == "exit 4\n")
    }

    @Test("--json prints the reply of the socket")
    func json() throws {
        let answer = Samples.answer()
        let text = String(decoding: answer.json, as: UTF8.self)
        #expect(try run("leader --json", answer.reply()) == "\(text)\nexit 0\n")
        #expect(try run("wait-leader --json", answer.reply()) == "\(text)\nexit 0\n")
        #expect(try run("is-leader --json", answer.reply()) == "\(text)\nexit 3\n")
        let status = Samples.status(answer)
        let page = String(decoding: status.json, as: UTF8.self)
        #expect(
            try run("status --json", StatusReply(status: status).reply()) == "\(page)\nexit 0\n"
        )
    }

    @Test(
        "a full disk is reported as an error"
    )
    func noRoom() throws {
        #expect(
            try run("leader >/dev/full", Samples.answer().reply()) == """
                electctl: cannot write to standard output: No space left on device
                exit 1

                """
        )
    }

    @Test("status prints no colour into a pipe")
    func status() throws {
        let output = try run("status", StatusReply(status: Samples.status()).reply())
        #expect(
            output.contains("\nCluster  prod-db\nLeader   db2, epoch 418\n")
        )
        #expect(output.hasSuffix("10.0.0.3:7377 [fd00::3]:7377\nexit 0\n"))
        #expect(!output.contains("\u{1B}"))
        let unsure = StatusReply(status: Samples.status(Samples.answer(.unsure))).reply()
        #expect(try run("status", unsure).hasSuffix("\nexit 4\n"))
    }

    @Test("wait-leader prints the leader, and sends its conditions to electd")
    func waitLeader() throws {
        let answer = Samples.answer()
        let daemon = try FakeDaemon(in: directory.path) { _, _ in [.send(answer.reply())] }
        let options = "--host db2 --after 417 --min-validity 1.5s --timeout 1min"
        #expect(try electctl("wait-leader --socket \(daemon.socket) \(options)") == "db2\nexit 0\n")
        guard case .waitLeader(let wait)? = daemon.calls.first?.request else {
            Issue.record("\(daemon.calls)")
            return
        }
        #expect(wait.wanted == .host("db2") && wait.afterEpoch == 417)
        #expect(wait.minimumValidityMilliseconds == 1500)
    }

    @Test(
        "--min-validity is rounded up to milliseconds",
        arguments: [("100us", 1 as UInt64), ("1ms", 1), ("1001us", 2), ("0", 0)]
    )
    func leastValidity(typed: String, asked: UInt64) throws {
        let answer = Samples.answer()
        let daemon = try FakeDaemon(in: directory.path) { _, _ in [.send(answer.reply())] }
        _ = try electctl("wait-leader --min-validity \(typed) --socket \(daemon.socket)")
        guard case .waitLeader(let wait)? = daemon.calls.first?.request else {
            Issue.record("\(daemon.calls)")
            return
        }
        #expect(wait.minimumValidityMilliseconds == asked)
    }

    @Test("wait-leader exits with 124 after its timeout")
    func waitLeaderTimeout() throws {
        let reply = ControlError.timedOut("no leader within 1min: 1 of 3 voters is heard from")
            .reply()
        #expect(
            try run("wait-leader --timeout 2s", reply)
                == "electctl: no leader within 1min: 1 of 3 voters is heard from\nexit 124\n"
        )
    }

    @Test("watch prints the current state and a line for each event")
    func watch() throws {
        let before = Samples.status()
        let after = Samples.status(Samples.answer(leader: "db3", epoch: 419), sequence: 13)
        let snapshot = Samples.event(12, kind: "snapshot", before).reply(continues: true)
        let event = Samples.event(13, after)
        let skipped = Samples.event(15, after).reply(continues: true)
        let replies = (snapshot, event.reply(continues: true), skipped)
        #expect(
            try run("watch --count 4", replies.0, replies.1, replies.2) == """
                12 snapshot: db2 leads under epoch 418; 2 of 3 voters reachable
                13 leader: db2 leads under epoch 418: the lease of db3 expired
                - gap: electd went from event 13 to event 15
                15 leader: db2 leads under epoch 418: the lease of db3 expired
                exit 0

                """
        )
        let lines = try run("watch --json -n 3", replies.0, replies.1, replies.2)
            .split(separator: "\n")
        #expect(lines.count == 4 && lines[1] == String(decoding: event.json, as: UTF8.self))
        #expect(
            lines[2]
                == #"{"kind":"gap","text":"electd went from event 13 to event 15"}"#
        )
    }

    @Test("watch prints the kind of an event once")
    func kinds() throws {
        let status = Samples.status()
        func event(_ sequence: UInt64, _ kind: String, _ text: String) -> [UInt8] {
            WatchReply(sequence: sequence, kind: kind, cause: "", text: text, status: status)
                .reply(continues: true)
        }
        #expect(
            try run(
                "watch -n 3",
                event(8, "unsure", "unsure: no leader is heard"),
                event(9, "decided", "decided slot=2 leader=db2"),
                event(10, "leads", "leadership begins")
            ) == """
                8 unsure: no leader is heard
                9 decided: slot=2 leader=db2
                10 leads: leadership begins
                exit 0

                """
        )
    }

    @Test("for people, watch has the sentences of the history, and no steps of an election")
    func sentences() {
        var status = Samples.status()
        status.answer.decree = Samples.history[1].decree
        func sentence(_ kind: String, history: [HistoryEntry] = Samples.history) -> String? {
            let reply = WatchReply(sequence: 1, kind: kind, cause: "", text: "text", status: status)
            return Notice.event(reply).sentence(history: history)
        }
        #expect(sentence("decided") == "db2 took over because a transfer was requested on db3")
        #expect(sentence("decided", history: []) == "decree 421 is in force")
        #expect(sentence("follows") == "this host follows db2 under epoch 418")
        #expect(sentence("canvassing") == nil)
        #expect(sentence("of_a_later_release") == "text")
    }

    @Test("a command that waits reports after a while what it waits for")
    func waiting() throws {
        let socket = "\(directory.path)/nobody.sock"
        let said = try electctl("wait-leader --self --timeout 3200ms --socket \(socket)")
        #expect(
            said.hasPrefix(
                "electctl: waiting for this host to lead: electd is not running here: there is no \(socket);"
            ) && said.hasSuffix("exit 124\n"),
            "\(said)"
        )
        // A name that is mistyped.
        let timedOut = ControlError.timedOut("not in time").reply()
        let daemon = try FakeDaemon(in: directory.path) { _, call in
            if case .getStatus = call.request {
                return [.send(StatusReply(status: Samples.status()).reply())]
            }
            return [.send(timedOut)]
        }
        let mistyped = try electctl("wait-leader --host db9 --timeout 4s --socket \(daemon.socket)")
        #expect(
            mistyped == """
                electctl: waiting for db9 to lead: there is no member db9; the members are db1, db2, db3
                electctl: not in time
                exit 124

                """
        )
    }

    @Test(
        "a reader that closes the pipe early does not change the exit status",
        .slow,
        arguments: [
            "status", "members", "history", "history --json", "timing", "status --json", "metrics",
        ]
    )
    func earlyEnd_slow(command: String) throws {
        // More than a pipe holds.
        let entries = (0..<2_000).map { _ in Samples.history[0] }
        let metrics = MetricsReply(text: String(repeating: "electd_epoch 8\n", count: 10_000))
        let daemon = try FakeDaemon(in: directory.path) { _, call in
            switch call.request {
            case .getStatus: [.send(StatusReply(status: Samples.status()).reply())]
            case .listMembers: [.send(Samples.members.reply())]
            case .getHistory: [.send(HistoryReply(entries: entries).reply())]
            case .getMetrics: [.send(metrics.reply())]
            default: [.send(Samples.timing.reply())]
            }
        }
        let call = "\(command) --socket \(daemon.socket)"
        for reader in ["true", "head -c 1 >/dev/null", "grep -q ."] {
            let status = "; echo \"status ${PIPESTATUS[0]}\""
            let said = try electctl("\(call) | \(reader)\(status)", shell: "bash")
            #expect(said == "status 0\nexit 0\n", "\(command) | \(reader)")
        }
    }

    @Test("a misspelt command suggests the right one")
    func mistyped() throws {
        #expect(
            try electctl("statsu")
                == "electctl: there is no command 'electctl statsu'; did you mean 'electctl status'?\nexit 2\n"
        )
        #expect(
            try electctl("help nosuch")
                == "electctl: there is no command 'electctl nosuch'; see 'electctl --help'\nexit 2\n"
        )
        #expect(try electctl("help key generate").hasSuffix("\nexit 0\n"))
        let wait = try electctl("wait-leader db2")
        #expect(wait.contains("(did you mean '--host db2'?)") && wait.hasSuffix("exit 2\n"))
        #expect(try electctl("wait-leader 30").contains("(did you mean '--timeout 30'?)"))
    }

    @Test("a host or an address in the wrong place gets the hint that fits")
    func hints() throws {
        #expect(try electctl("join db2").contains("(join takes no host: run 'electctl token' on"))
        #expect(try electctl("join /dev/null").contains("(did you mean '--token-file /dev/null'?)"))
        #expect(try electctl("add db4 10.0.0.4").contains("(give only a name: "))
        #expect(try electctl("add db4 witness").contains("(did you mean '--role witness'?)"))
        let reply = ChangeReply(decree: 7, epoch: 1).reply()
        #expect(try run("add db4", reply) == "db4 may join as voter, by decree 7\nexit 0\n")
        let said = try run("add 10.0.0.4", reply)
        #expect(said.contains("10.0.0.4 was taken as a name") && said.hasSuffix("exit 0\n"))
    }

    @Test("settings that do nothing are listed only for scripts")
    func idleSettings() throws {
        var status = Samples.status()
        status.settings = ClusterSettings()
        status.settings?.values = [.lease: 2000, .drift: 1000, .protocolVersion: 1]
        let reply = StatusReply(status: status).reply()
        let daemon = try FakeDaemon(in: directory.path) { _, _ in [.send(reply)] }
        let call = "settings --socket \(daemon.socket)"
        #expect(try electctl(call) == "lease=2s\ndrift=1000ppm\nprotocol=1\nexit 0\n")
        let shown = try electctl(call, typing: "") + electctl("set --help")
        #expect(
            shown.contains("lease=2s") && !shown.contains("drift=") && !shown.contains("protocol=")
        )
    }

    @Test("transfer prints the new leader, or why it was refused")
    func transfer() throws {
        let reply = TransferReply(from: "db1", to: "db2", epoch: 419)
        #expect(
            try run("transfer --to db2", reply.reply())
                == "db2 leads next, under epoch 419; it was db1\nexit 0\n"
        )
        let same = TransferReply(from: "db2", to: "db2", epoch: 419)
        #expect(
            try run("transfer --to db2", same.reply())
                == "db2 leads already, under epoch 419\nexit 0\n"
        )
        let overtaken = try run("transfer --to db1", same.reply())
        #expect(overtaken.hasSuffix("has since moved to db2; see 'electctl history'\nexit 1\n"))
        let strange = TransferReply(from: "db1", to: "db2", epoch: 0)
        let daemon = try FakeDaemon(in: directory.path) { connection, _ in
            [.send(connection == 0 ? strange.reply() : Samples.answer().reply())]
        }
        #expect(try electctl("transfer --wait -q --socket \(daemon.socket)") == "exit 0\n")
        let denied = ControlError.permissionDenied("be root, or in the group electd-admin")
        #expect(
            try run("transfer", denied.reply())
                == "electctl: be root, or in the group electd-admin\nexit 5\n"
        )
        let text = String(decoding: reply.json, as: UTF8.self)
        #expect(try run("transfer --json", reply.reply()) == "\(text)\nexit 0\n")
    }

    @Test("without electd the status is 69, with advice")
    func unreachable() throws {
        let socket = "\(directory.path)/nobody.sock"
        let sentence =
            "electctl: electd is not running here: there is no \(socket); start it, or check the path of its socket\nexit 69\n"
        for command in ["leader", "is-leader", "status", "watch", "transfer"] {
            let answer = command == "is-leader" ? "unsure\n" : ""
            #expect(try electctl("\(command) --socket \(socket)") == answer + sentence)
        }
    }

    @Test(
        "an invalid command line exits with 2",
        arguments: [
            "leadr", "leader db1", "wait-leader --self --host db1", "wait-leader --timeout soon",
            "leader --print port", "leader --print name,", "leader --print label.",
            "leader --watch --json", "wait-leader --print name --json", "wait-leader --lost --self",
            "wait-leader --host ''", "wait-leader --host db_1", "watch --count 0", "", "key",
            "leader --watch --timeout 1s", "members --watch --timeout 0", "status --timeout soon",
            "init", "init --member db1", "init --member db1=::1",
            "init --member db1=10.0.0.1 --member db1=10.0.0.2",
            "init --member db1=10.0.0.1 --member db2=10.0.0.1",
        ]
    )
    func usage(arguments: String) throws {
        #expect(try electctl("\(arguments) 2>/dev/null") == "exit 2\n", "and nothing for a pipe")
        let said = try electctl(arguments)
        #expect(["electctl: ", "OVERVIEW: ", "Usage: "].contains { said.hasPrefix($0) }, "\(said)")
    }

    @Test("watch ends with its reader, even without events")
    func watchReader() throws {
        let snapshot = Samples.event(12, kind: "snapshot", Samples.status()).reply(continues: true)
        #expect(
            try run("watch | head -n 1", snapshot) == """
                12 snapshot: db2 leads under epoch 418; 2 of 3 voters reachable
                exit 0

                """
        )
    }

    @Test("without permission the status is 5, with advice")
    func permission() throws {
        let daemon = try FakeDaemon(in: directory.path) { _, _ in [] }
        let file = "\(directory.path)/cluster.key"
        setMode(0, of: daemon.socket)
        setMode(0o555, of: directory.path)
        defer { setMode(0o755, of: directory.path) }
        #expect(
            try electctl("key generate \(file)", environment: withoutCapabilities) == """
                electctl: create \(file): Permission denied; run it as root, or as the user that electd \
                runs as
                exit 5

                """
        )
        let said = try electctl(
            "timing --socket \(daemon.socket)",
            environment: withoutCapabilities
        )
        #expect(
            said.hasPrefix(
                """
                electctl: cannot ask electd at \(daemon.socket): permission denied; check the group \
                and the mode of the socket and its directories, and whether SELinux or AppArmor
                """
            ) && said.hasSuffix("\nexit 5\n"),
            "\(said)"
        )
    }

    @Test("--version and --help succeed")
    func help() throws {
        #expect(try electctl("--version") == "\(Release.version)\nexit 0\n")
        #expect(try electctl("wait-leader --help").hasSuffix("\nexit 0\n"))
    }

    @Test("a key of electd.conf is told where it belongs")
    func misplacedKey() throws {
        #expect(
            try electctl("set MoveAfter=10s").contains("MoveAfter=10s in [Switch] of electd.conf")
        )
        let file = "\(directory.path)/electd.conf"
        let said = try electctl(
            "token --config \(file)",
            environment: "printf '[Cluster]\\nName=x\\nLease=2s\\n' >\(file);"
        )
        #expect(said.contains("Lease= in [Cluster]; it belongs in [Election]"), "\(said)")
    }

    @Test("a recovery names the members that it drops")
    func behind() {
        #expect(leftBehind([]) == "every member is kept")
        #expect(leftBehind(["db3"]) == "db3 is no longer a member")
        #expect(leftBehind(["db3", "db4"]) == "db3, db4 are no longer members")
    }
}
