// SPDX-License-Identifier: Apache-2.0

import Control
import ElectTypes
import ForkIsolation
import Linux
@testable import Daemon
import Election
import FakeElectd
import Testing

/// Commands that change the cluster: the permission, the result and the reply.
@Suite("changes over the socket", .closesDescriptors)
struct ChangeTests {
    @Test("a transfer is forwarded, and the reply waits for its result")
    func transfer() throws {
        let server = try SocketUnderTest()
        let caller = try server.connect()
        try caller.send(Call(.transfer(Transfer(to: "db3"))))
        #expect(server.commands == [.transfer(to: "db3")])
        #expect(try caller.replies().isEmpty)
        server.answer = FakeElectd.Samples.answer(leader: "db3", epoch: 419)
        server.control?.answered(RequestID(99), .noLeader)
        #expect(try caller.replies().isEmpty)
        server.control?.answered(server.lastID, .done(slot: 8))
        let reply = try caller.replies().first ?? ""
        #expect(reply.contains(#""from":"db2""#), "\(reply)")
        #expect(reply.contains(#""epoch":419"#), "\(reply)")
    }

    @Test("a refused transfer says why")
    func refused() throws {
        let server = try SocketUnderTest()
        let caller = try server.connect()
        try caller.send(Call(.transfer(Transfer(to: "db9"))))
        server.control?.answered(server.lastID, .refused("there is no member db9"))
        let reply = try caller.replies().first ?? ""
        #expect(reply.contains("io.electd.Refused"))
        #expect(reply.contains("there is no member db9"))
    }

    @Test("during an election a command waits, and a transfer names the leader that carried it out")
    func noLeader() throws {
        let server = try SocketUnderTest()
        let caller = try server.connect()
        try caller.send(Call(.transfer(Transfer(to: "db2"))))
        server.answer = FakeElectd.Samples.answer(.unsure)
        server.control?.answerChanged()
        server.answer = FakeElectd.Samples.answer(leader: "db1", epoch: 419)
        server.control?.answerChanged()
        #expect(try caller.replies().isEmpty && server.commands.count == 1)
        server.answer = FakeElectd.Samples.answer(leader: "db2", epoch: 420)
        server.control?.answered(server.lastID, .done(slot: 9))
        let reply = try caller.replies().first ?? ""
        #expect(reply.contains(#""from":"db1","to":"db2","epoch":420"#), "\(reply)")
    }

    @Test(
        "a command that finds no leader in time names the obstacle, and says if its outcome is unknown",
        arguments: [Outcome.noLeader, .unknown]
    )
    func noLeaderInTime(outcome: Outcome) throws {
        let server = try SocketUnderTest()
        server.answer = FakeElectd.Samples.answer(.unsure)
        server.outcomeSoFar = outcome
        for (reason, error) in [
            ("electing", "io.electd.TimedOut"), ("genesis", "io.electd.Unsure"),
        ] {
            let caller = try server.connect()
            server.reason = (reason, "waiting for db2")
            try caller.send(Call(.transfer(Transfer(to: "db3", timeoutMilliseconds: 60_000))))
            server.control?.expire(at: .now() + .seconds(61))
            let reply = try caller.replies().first ?? ""
            #expect(reply.contains(error), "\(reply)")
            #expect(reply.contains("may or may not have been made") == (outcome == .unknown))
        }
    }

    @Test("only a caller with a time limit waits while the leader refuses for now")
    func refusedForNow() throws {
        let server = try SocketUnderTest()
        let caller = try server.connect()
        let refused = String(decoding: TemporaryRefusal.reply("db3 lags"), as: UTF8.self)
        try caller.send(Call(.transfer(Transfer(to: "db3"))))
        server.control?.answered(server.lastID, .refused("db3 is drained"))
        #expect(try caller.replies().map { TemporaryRefusal.isMarked(Array($0.utf8)) } == [false])
        try caller.send(Call(.transfer(Transfer(to: "db3"))))
        #expect(!server.wasPatient)
        server.control?.answered(server.lastID, .postponed("db3 lags"))
        #expect(try caller.replies().map { $0 + "\0" } == [refused])
        try caller.send(Call(.transfer(Transfer(to: "db3", timeoutMilliseconds: 60_000))))
        #expect(server.wasPatient)
        server.outcomeSoFar = .refused("db3 lags")
        server.control?.expire(at: .now() + .seconds(61))
        #expect(try caller.replies().map { $0 + "\0" } == [refused])
        #expect(server.abandoned == [server.lastID])
    }

    @Test(
        "if a pause prevents a leader, the refusal says so, and does not report the others as down"
    )
    func pausedWithoutLeader() throws {
        let server = try SocketUnderTest()
        let text =
            "paused for another 56s: only db1, which led last, may lead; next: start it, or run 'electctl resume'"
        server.answer = FakeElectd.Samples.answer(.unsure)
        server.reason = ("paused", text)
        let caller = try server.connect()
        try caller.send(Call(.transfer(Transfer(to: "db3"))))
        for seconds in 1...2 { server.control?.expire(at: .now() + .seconds(seconds)) }
        let paused = ControlError.unsure(text).reply()
        #expect(try caller.replies().map { $0 + "\0" } == [String(decoding: paused, as: UTF8.self)])
    }

    @Test("a change is forwarded as a command, and the reply names its decree")
    func change() throws {
        let server = try SocketUnderTest()
        let caller = try server.connect()
        let changes: [(Change, Command)] = [
            (.addMember(name: "db4", role: .witness), .admit(name: "db4", role: .witness)),
            (.removeMember(name: "db3"), .remove(name: "db3")),
            (.replaceMember(name: "db3", by: "db4"), .replace(name: "db3", by: "db4")),
            (.drain(name: nil), .drain(name: "db1")), (.drain(name: "db2"), .drain(name: "db2")),
            (.undrain(name: nil), .undrain(name: "db1")),
            (.pause(milliseconds: 5), .pause(milliseconds: 5)), (.resume, .resume),
        ]
        for (change, command) in changes {
            try caller.send(Call(.change(ChangeRequest(change))))
            #expect(server.commands.last == command)
            #expect(!server.lastForce)
            #expect(try caller.replies().isEmpty)
            server.control?.answered(server.lastID, .done(slot: 421))
            #expect(try caller.replies() == [#"{"parameters":{"decree":421,"epoch":418}}"#])
        }
        try caller.send(Call(.change(ChangeRequest(.removeMember(name: "db3"), force: true))))
        #expect(server.lastForce)
    }

    @Test("values that electd.conf would reject are refused with a message, and not forwarded")
    func objections() throws {
        let server = try SocketUnderTest()
        let caller = try server.connect()
        func set(_ change: (inout MemberSettings) -> Void) -> Change {
            var settings = MemberSettings()
            change(&settings)
            return .setMember(name: "db2", settings)
        }
        func addressed(_ address: String) -> MemberSettings {
            var settings = MemberSettings()
            settings.addresses = [address]
            return settings
        }
        let long = String(repeating: "a", count: 300)
        let changes: [(Change, String)] = [
            (.addMember(name: "", role: .voter), "'' is not a valid name"),
            (.removeMember(name: long), "is not a valid name"),
            (.replaceMember(name: "db3", by: "db_4"), "'db_4' is not a valid name"),
            (.drain(name: "-x"), "'-x' is not a valid name"),
            (
                .setMember(name: "db3", addressed("10.0.0.2:7377")),
                "db2 has 10.0.0.2:7377 already; name an address of db3"
            ),
            (
                set { $0.labels = Labels([.init(key: long, value: "x")]) },
                "is not the key of a label"
            ),
            (set { $0.labels = Labels([.init(key: "a b", value: "x")]) }, "'a b' is not the key"),
            (
                set { $0.labels = Labels([.init(key: "a", value: long)]) },
                "the label 'a' is longer than 256 bytes, or contains control characters"
            ),
            (set { $0.labels = Labels([.init(key: "a", value: "\n")]) }, "control characters"),
            (set { $0.labels = Labels([.init(key: "a", value: "\u{9B}")]) }, "control characters"),
            (set { $0.addresses = ["0.0.0.0:7377"] }, "'0.0.0.0:7377' stands for all"),
            (set { $0.addresses = ["[fe80::1%a\nB=c]:7377"] }, "has no valid IPv6 address"),
            (set { $0.addresses = ["db2:x"] }, "'db2:x' has no valid port"),
        ]
        for (change, sentence) in changes {
            try caller.send(Call(.change(ChangeRequest(change))))
            let replies = try caller.replies()
            #expect(replies.count == 1, "\(change)")
            #expect(replies.first?.contains("io.electd.Refused") == true, "\(replies)")
            #expect(replies.first?.contains(sentence) == true, "\(replies)")
        }
        try caller.send(Call(.transfer(Transfer(to: long))))
        #expect(try caller.replies().first?.contains("is not a valid name") == true)
        #expect(server.commands.isEmpty)
    }

    @Test("settings of a member and of the cluster arrive exactly as given")
    func settings() throws {
        let server = try SocketUnderTest()
        let caller = try server.connect()
        try caller.send(
            #"{"method":"io.electd.SetMember","parameters":{"name":"db2","priority":0,"#
                + #""labels":{"url":"x"}}}"# + "\0"
        )
        let labels = [Label(key: "url", value: "x")]
        let member = MemberChange(priority: 0, labels: labels)
        #expect(server.commands.last == .set(name: "db2", member))
        server.control?.answered(server.lastID, .done(slot: 421))
        try caller.send(
            #"{"method":"io.electd.Set","parameters":{"lease_ms":300,"admission":"approve","#
                + #""auto_promote":false}}"# + "\0"
        )
        let settings: SettingsChange = [
            .lease: 300, .admission: Admission.approve.number, .autoPromote: 0,
        ]
        #expect(server.commands.last == .settings(settings))
    }

    @Test(
        "a user without permission can read history, members and timing, and cannot change anything"
    )
    func looking() throws {
        let server = try SocketUnderTest(mayChange: false)
        let caller = try server.connect()
        try caller.send(Call(.getHistory(limit: 1)))
        try caller.send(Call(.listMembers))
        try caller.send(Call(.getTiming))
        try caller.send(Call(.getMetrics))
        let replies = try caller.replies()
        #expect(replies.count == 4)
        #expect(!replies[0].contains(#""decree":1,"#) && replies[0].contains(#""decree":421,"#))
        #expect(replies[1].contains(#""announced":[{"name":"db4","role":"observer"}]"#))
        #expect(replies[2].contains(#""lease_ms":500"#))
        #expect(replies[3].contains(#""text":"electd_epoch 8\u000a""#))
        try caller.send(Call(.change(ChangeRequest(.resume))))
        #expect(server.commands.isEmpty)
        let sentence =
            "only root and members of the group electd-admin may change anything: use sudo, or "
            + "'usermod -aG electd-admin USER' and log in again"
        let refused = String(
            decoding: ControlError.permissionDenied(sentence).reply(),
            as: UTF8.self
        )
        #expect(try caller.replies().map { $0 + "\0" } == [refused])
    }

    @Test("a user without permission cannot transfer leadership")
    func permission() throws {
        let server = try SocketUnderTest(mayChange: false)
        let caller = try server.connect()
        try caller.send(Call(.transfer(Transfer(to: "db3"))))
        #expect(server.commands.isEmpty)
        #expect(try caller.replies().first?.contains("io.electd.PermissionDenied") == true)
        try caller.send(Call(.getLeader))
        #expect(try caller.replies().count == 1)
    }
}

/// Calls whose reply comes after an event, or after each event.
@Suite("calls that wait", .closesDescriptors)
struct LastingCallTests {
    @Test("a wait ends exactly when the wanted leader is there")
    func waiting() throws {
        let server = try SocketUnderTest()
        server.answer = FakeElectd.Samples.answer(.follower, epoch: 5)
        let caller = try server.connect()
        try caller.send(Call(.waitLeader(WaitLeader(.thisHost))))
        server.control?.answerChanged()
        #expect(try caller.replies().isEmpty)
        server.answer = FakeElectd.Samples.answer(.leader, leader: "db1", epoch: 6)
        server.control?.answerChanged()
        let replies = try caller.replies()
        #expect(replies.count == 1)
        #expect(replies.first?.contains(#""epoch":6"#) == true)
        #expect(server.control?.deadline == nil)
    }

    @Test("a wait that takes too long ends with TimedOut, exactly at its deadline")
    func timeout() throws {
        let server = try SocketUnderTest()
        server.answer = FakeElectd.Samples.answer(.unsure)
        let caller = try server.connect()
        try caller.send(Call(.waitLeader(WaitLeader(timeoutMilliseconds: 60_000))))
        let deadline = try #require(server.control?.deadline)
        server.control?.expire(at: deadline + TimeSpan(nanoseconds: -1))
        #expect(try caller.replies().isEmpty)
        server.control?.expire(at: deadline)
        #expect(try caller.replies().first?.contains("io.electd.TimedOut") == true)
        // The connection can still be used.
        try caller.send(Call(.getLeader))
        #expect(try caller.replies().count == 1)
    }

    @Test("calls after a waiting call are served after it")
    func behind() throws {
        let server = try SocketUnderTest()
        server.answer = FakeElectd.Samples.answer(.unsure)
        let caller = try server.connect()
        try caller.send(Call(.waitLeader(WaitLeader())).bytes() + Call(.getInfo).bytes())
        #expect(try caller.replies().isEmpty)
        server.answer = FakeElectd.Samples.answer()
        server.control?.answerChanged()
        try server.settle()
        let replies = try caller.replies()
        #expect(replies.count == 2)
        #expect(replies.last?.contains("electd") == true)
    }

    @Test("a caller that stops sending still gets its reply, and is disconnected then")
    func halfClosed() throws {
        let server = try SocketUnderTest()
        server.answer = FakeElectd.Samples.answer(.unsure)
        let caller = try server.connect()
        try caller.send(Call(.waitLeader(WaitLeader())))
        try caller.finishSending()
        #expect(try caller.replies().isEmpty)
        #expect(!caller.isClosed)
        server.answer = FakeElectd.Samples.answer()
        server.control?.answerChanged()
        #expect(try caller.replies().count == 1)
        try server.settle()
        _ = try caller.replies()
        #expect(caller.isClosed)
        #expect(server.control?.count == 0)
    }

    @Test("a watcher gets a snapshot, then every event")
    func watching() throws {
        let server = try SocketUnderTest()
        let caller = try server.connect()
        #expect(server.control?.hasWatchers == false)
        try caller.send(Call(.watch, more: true))
        #expect(server.control?.hasWatchers == true)
        server.control?.broadcast(Array("{\"a\":1}\0".utf8))
        server.control?.broadcast(Array("{\"b\":2}\0".utf8))
        let replies = try caller.replies()
        #expect(replies.count == 3)
        #expect(replies[0].contains(#""kind":"snapshot""#))
        #expect(replies[0].contains(#""continues":true"#))
        #expect(replies[1...] == [#"{"a":1}"#, #"{"b":2}"#])
    }

    @Test("a watcher that never reads is disconnected at its limit, and the others are not")
    func slowWatcher() throws {
        let server = try SocketUnderTest()
        let slow = try server.connect()
        let quick = try server.connect()
        try slow.send(Call(.watch, more: true))
        try quick.send(Call(.watch, more: true))
        let event = [UInt8](repeating: UInt8(ascii: "x"), count: 60_000) + [0]
        var told = 0
        while server.control?.count == 2, told < 100 {
            server.control?.broadcast(event)
            told += 1
            #expect(try quick.replies().count >= 1)
        }
        #expect(server.control?.count == 1)
        #expect(told < 40, "\(told) events of 60 kB were kept for a program that does not read")
        server.control?.broadcast(event)
        #expect(try quick.replies().count == 1)
    }

    @Test("a measurement is answered when it ends")
    func measuring() throws {
        let server = try SocketUnderTest(mayChange: false)
        let caller = try server.connect()
        try caller.send(Call(.measure))
        #expect(try caller.replies().isEmpty)
        let until = try #require(server.control?.deadline)
        server.control?.expire(at: until)
        let reply = #"{"parameters":{"hosts":[{"name":"db1","answered":true,"#
        #expect(try caller.replies().map { $0.hasPrefix(reply) } == [true])
    }
}
