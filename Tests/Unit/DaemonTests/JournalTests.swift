// SPDX-License-Identifier: Apache-2.0

import Systemd
import Control
@testable import Daemon
import Election
import FakeElectd
import Glibc
import Linux
import Testing

@Suite("journal lines")
struct JournalLinesTests {
    private func pipe() -> (read: Int32, write: Int32) {
        var ends: [Int32] = [-1, -1]
        let made = unsafe socketpair(AF_UNIX, Int32(SOCK_STREAM.rawValue), 0, &ends)
        precondition(made == 0, "no pair of sockets")
        return (ends[0], ends[1])
    }

    private func take(_ end: Int32) -> String {
        var chunk = [UInt8](repeating: 0, count: 1 << 20)
        let count = unsafe chunk.withUnsafeMutableBytes { buffer in
            unsafe recv(end, buffer.baseAddress, buffer.count, Int32(MSG_DONTWAIT))
        }
        return String(decoding: chunk.prefix(max(0, count)), as: UTF8.self)
    }

    @Test("a line starts with the program's name or its priority")
    func prefixes() {
        let (end, descriptor) = pipe()
        defer { for one in [end, descriptor] { close(one) } }
        var plain = JournalLines(descriptor: descriptor, hasPriorities: false)
        plain.log(.warning, "the disk is slow")
        var journal = JournalLines(descriptor: descriptor, hasPriorities: true)
        journal.log(.warning, "the disk is slow")
        journal.log(.error, "two\nlines")
        #expect(
            take(end) == """
                electd: the disk is slow
                <4>the disk is slow
                <3>two
                <3>lines

                """
        )
    }

    @Test("control characters never reach a terminal")
    func controls() {
        let (end, descriptor) = pipe()
        defer { for one in [end, descriptor] { close(one) } }
        var journal = JournalLines(descriptor: descriptor, hasPriorities: false)
        journal.log(.notice, "labels a=\u{1B}]0;x\u{7} \u{9B}2J b\u{85}c\u{2028}é\nnext")
        #expect(take(end) == "electd: labels a= ]0;x   2J b c é\nelectd: next\n")
    }

    @Test("a long line is cut off, and the next one is separate")
    func long() {
        let (end, descriptor) = pipe()
        defer { for one in [end, descriptor] { close(one) } }
        var journal = JournalLines(descriptor: descriptor, hasPriorities: false)
        journal.log(.notice, String(repeating: "x", count: 5000))
        journal.log(.notice, "next")
        let said = take(end)
        #expect(said.utf8.count == 4096 + "electd: next\n".utf8.count)
        #expect(said.hasSuffix("x\nelectd: next\n"))
    }

    @Test("if the reader hangs, lines are dropped and counted, and electd does not wait")
    func full() {
        let (end, descriptor) = pipe()
        defer { for one in [end, descriptor] { close(one) } }
        var journal = JournalLines(descriptor: descriptor, hasPriorities: true)
        let long = String(repeating: "x", count: 1_000)
        for _ in 0..<2_000 { journal.log(.info, long) }
        while !take(end).isEmpty {}
        journal.log(.info, "after")
        let lines = take(end).split(separator: "\n")
        #expect(lines.count == 2)
        #expect(lines.first?.hasPrefix("<4>") == true)
        #expect(lines.first?.hasSuffix("lines were lost before this one") == true)
        #expect(lines.last == "<6>after")
    }

    /// Binds a socket that receives entries, as journald does.
    private func bind(_ path: String) -> Int32 {
        var address = sockaddr_un()
        address.sun_family = sa_family_t(AF_UNIX)
        unsafe withUnsafeMutableBytes(of: &address.sun_path) { room in
            unsafe room.copyBytes(from: path.utf8)
        }
        let descriptor = socket(AF_UNIX, Int32(SOCK_DGRAM.rawValue), 0)
        let bound = unsafe withUnsafeBytes(of: address) { bytes in
            unsafe Glibc.bind(
                descriptor,
                bytes.assumingMemoryBound(to: sockaddr.self).baseAddress,
                socklen_t(bytes.count)
            )
        }
        precondition(bound == 0, "nothing is bound at \(path)")
        return descriptor
    }

    @Test("with a journal a line is an entry with fields")
    func entries() throws {
        let directory = try TemporaryDirectory()
        let end = bind("\(directory.path)/socket")
        defer { close(end) }
        let way = try UnixDatagram(to: "\(directory.path)/socket")
        var journal = JournalLines(entries: way, descriptor: -1)
        journal.log(.notice, "leads: epoch=7", [JournalField("ELECTD_EPOCH", "7")])
        #expect(
            take(end) == """
                MESSAGE=leads: epoch=7
                PRIORITY=5
                SYSLOG_IDENTIFIER=electd
                ELECTD_EPOCH=7

                """
        )
    }

    @Test("if the journal hangs, entries are dropped and counted, and electd does not wait")
    func fullJournal() throws {
        let directory = try TemporaryDirectory()
        let end = bind("\(directory.path)/socket")
        defer { close(end) }
        let way = try UnixDatagram(to: "\(directory.path)/socket")
        var journal = JournalLines(entries: way, descriptor: -1)
        let long = String(repeating: "x", count: 1_000)
        for _ in 0..<2_000 { journal.log(.info, long) }
        while !take(end).isEmpty {}
        journal.log(.info, "after")
        #expect(take(end).contains("lines were lost before this one\nPRIORITY=4\n"))
        #expect(take(end).hasPrefix("MESSAGE=after\n"))
    }

    @Test(
        "a restarted journal is used again, and standard error is used meanwhile"
    )
    func newJournal() throws {
        let directory = try TemporaryDirectory()
        let path = "\(directory.path)/socket"
        let (end, descriptor) = pipe()
        defer { for one in [end, descriptor] { close(one) } }
        let way = try UnixDatagram(to: path)
        var journal = JournalLines(entries: way, descriptor: descriptor)
        for epoch in 1...3 {
            let place = bind(path)
            journal.log(.notice, "leads: epoch=\(epoch)")
            #expect(take(place).hasPrefix("MESSAGE=leads: epoch=\(epoch)\n"))
            close(place)
            // First the file of the closed socket is still there, then it is removed.
            for text in ["no listener", "no file"] {
                journal.log(.warning, text)
                #expect(take(end) == "<4>\(text)\n")
                _ = unsafe unlink(path)
            }
        }
    }

    @Test("each kind of event has its own message ID and its fields")
    func fields() {
        let decided = Event.decided(Samples.decree(slot: 7, epoch: 4))
        let found = Dictionary(uniqueKeysWithValues: decided.fields.map { ($0.name, $0.value) })
        #expect(found["ELECTD_SLOT"] == "7")
        #expect(found["ELECTD_EPOCH"] == "4")
        #expect(found["ELECTD_LEADER"] == "db1")
        #expect(found["ELECTD_REASON"] == "expired")
        #expect(Event.copied(Samples.db2).fields.last == JournalField("ELECTD_PEER", "db2"))
        #expect(Event.unsure.messageID != Event.removed.messageID)
        #expect(Event.unsure.messageID.count == 32)
    }
}

@Suite("what systemctl status shows")
struct ServiceManagerTests {
    private func status(_ change: (inout Status) -> Void) -> String {
        var status = FakeElectd.Samples.status()
        change(&status)
        return status.managerLine
    }

    @Test(
        "the status line has leader, epoch, role and quorum"
    )
    func line() {
        let line = status { $0.quorum = Status.Quorum(needed: 2, reachable: 3, voters: 3) }
        #expect(line == "leader=db2 epoch=418 role=follower voters=3/3 quorum=ok")
    }

    @Test("a fault is explained after the fields")
    func fault() {
        let line = status {
            $0.diagnosis = Diagnosis(
                Problem(.noQuorum, isFault: true, "a", caveat: "b", remedy: "c")
            )
        }
        #expect(line.hasSuffix("quorum=ok: a; b; c"))
    }

    @Test("a host that hears no majority, or knows no voters, has no quorum")
    func noQuorum() {
        let alone = status { status in
            status.answer = FakeElectd.Samples.answer(.unsure, epoch: 7)
            status.quorum = Status.Quorum(needed: 2, reachable: 1, voters: 3)
        }
        #expect(alone == "leader=none epoch=7 role=unsure voters=1/3 quorum=no")
        let fresh = status { $0.quorum = Status.Quorum(needed: 0, reachable: 0, voters: 0) }
        #expect(fresh.hasSuffix("voters=0/0 quorum=no"))
    }
}
