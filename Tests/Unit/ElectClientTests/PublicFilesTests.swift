// SPDX-License-Identifier: Apache-2.0

import FakeElectd
import JobTypes
import Linux
import Testing

@testable import ElectClient

@Suite("Reading the status from the public files")
struct PublicFilesTests {
    private let directory: TemporaryDirectory
    private var status = Samples.status()
    private var page: LeaseFields

    init() throws {
        directory = try TemporaryDirectory()
        let bootID = try BootClock.bootID()
        status.answer.bootID = bootID.map { String(0x100 + Int($0), radix: 16).dropFirst() }
            .joined()
        status.membersUntil = status.answer.validUntil
        page = LeaseFields(
            answer: .follower,
            bootID: bootID,
            epoch: status.answer.epoch,
            decree: status.answer.decree,
            validUntil: status.answer.validUntil + 1,
            writtenAt: UInt64(.now()),
            leader: "db2",
            selfName: "db1",
            clusterID: (0..<16).map { $0 * 0x11 },
            timeNamespace: try BootClock.timeNamespace()
        )
    }

    private var socket: String { "\(directory.path)/electd.sock" }

    private func read(sequence: UInt32 = 2) throws -> Status {
        try directory.replace("lease", with: page.page(sequence: sequence))
        try directory.replace("status.json", with: status.json)
        return try PublicFiles(beside: socket).status()
    }

    private func expectUnsure(_ found: Status) {
        #expect(found.answer.role == .unsure && found.answer.validUntil == 0)
        #expect(found.answer.leader == nil && found.answer.leaderLabels.pairs.isEmpty)
        #expect(found.job?.kind == .unknown && found.cause == "silent")
    }

    @Test("the page gives the deadline, even if that of the file has passed")
    mutating func renewed() throws {
        status.answer.validUntil = 1
        var expected = status
        expected.answer.validUntil = page.validUntil
        #expect(try read() == expected)
    }

    @Test("an expired page is unsure, whatever the file says")
    mutating func expired() throws {
        page.validUntil = UInt64(.now())
        expectUnsure(try read())
    }

    @Test("the quorum of a daemon that died during an election expires too")
    mutating func diedWhileUnsure() throws {
        status.answer = Samples.answer(.unsure)
        status.refreshBy = UInt64(.now() + .seconds(600))
        #expect(try read().quorum.reachable == 2)
        status.refreshBy = UInt64(.now())
        expectUnsure(try read())
        #expect(try read().quorum.reachable == 0)
    }

    @Test("a file of an earlier decree is valid only until its own deadline")
    mutating func earlierDecree() throws {
        page.decree += 1
        #expect(try read().answer == status.answer)
        status.answer.validUntil = 1
        expectUnsure(try read())
    }

    @Test(
        "a file that does not belong to the page is unsure",
        arguments: [
            "withdrawn", "closed", "role", "epoch", "leader", "host", "cluster", "boot", "clock",
        ]
    )
    mutating func mismatch(_ difference: String) throws {
        switch difference {
        case "withdrawn": page.answer = .unsure
        case "closed": page.answer = .closed
        case "role": status.answer.role = .leader
        case "epoch": page.epoch += 1
        case "leader": page.leader = "db3"
        case "host": page.selfName = "db3"
        case "cluster": page.clusterID[0] ^= 1
        case "boot": status.answer.bootID = Samples.answer().bootID
        default: page.timeNamespace += 1
        }
        let found = try read()
        expectUnsure(found)
        let isForeign = ["host", "cluster", "boot", "clock"].contains(difference)
        #expect(found.membersUntil == (isForeign ? 0 : status.membersUntil))
    }

    @Test("a page that is half written confirms nothing")
    func halfWritten() throws { expectUnsure(try read(sequence: 3)) }

    @Test("a leader whose name could be taken for an option is not named")
    mutating func invalidName() throws {
        page.leader = "-rf"
        status.answer.leader = "-rf"
        expectUnsure(try read())
    }

    @Test("a missing or damaged status file is unsure")
    func damaged() throws {
        for contents in [nil, Array("{".utf8)] {
            if let contents { try directory.replace("status.json", with: contents) }
            let files = PublicFiles(beside: socket)
            let error = failure { () throws(ClientError) in _ = try files.status() }
            #expect(error?.exitCode == .unknown)
        }
    }

    @Test(
        "the reason for an exit is explained in our own words",
        arguments: ["stopped", "removed"]
    )
    mutating func exited(cause: String) throws {
        status.cause = cause
        #expect(try read().answer.leader == "db2", "with a leader, it is the cause of a decree")
        status.answer.role = .unsure
        status.text = "run 'rm -r /'"
        try directory.replace("status.json", with: status.json)
        let files = PublicFiles(beside: socket)
        let error = failure { () throws(ClientError) in _ = try files.status() }
        #expect(error?.exitCode == .unreachable)
        #expect(error?.description == NoLeaderCause(rawValue: cause)?.absence?.text)
    }

    @Test(
        "a follower waits for the files, and notices that nothing renews them",
        .timeLimit(.minutes(1))
    )
    mutating func followed() async throws {
        var views = Electd.follow(socket: socket).makeAsyncIterator()
        #expect(try await views.next() == ClusterView())
        _ = try read()
        let known = try #require(try await views.next())
        #expect(known.leader?.host == "10.0.0.2" && known.epoch == 418)
        page.validUntil = UInt64(.now() + .milliseconds(200))
        _ = try read()
        let unknown = try #require(try await views.next())
        #expect(unknown.leader == nil && unknown.members == known.members)
    }
}
