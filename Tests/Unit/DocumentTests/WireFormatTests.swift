// SPDX-License-Identifier: Apache-2.0

import Control
@testable import Daemon
import ElectTypes
@testable import Election
import FoundationEssentials
import GoldenFile
import Paxos
@testable import Session
import Testing
@testable import Wire

@Suite("Sources/wire-format.adoc")
struct WireFormatTests {
    private let page: Page

    init() throws {
        page = try Page("Sources/wire-format.adoc")
    }

    private func expectTable<Kind: RawRepresentable<UInt8>>(
        _ name: String,
        lists kind: Kind.Type,
        as text: (Kind) -> String = { words($0) }
    ) throws {
        let rows = try page.part(name).rows.map { "\($0[0]) \($0[1])" }
        let cases = (UInt8.min...UInt8.max).compactMap(Kind.init(rawValue:))
        expectSame(page: Set(rows), code: cases.map { "\($0.rawValue) \(text($0))" }, "\(name)")
    }

    @Test("each kind of datagram and message, each reason, cause and setting has its row")
    func numbers() throws {
        try expectTable("DatagramKind", lists: DatagramKind.self)
        try expectTable("MessageKind", lists: MessageKind.self)
        try expectTable("ProbeKind", lists: ProbeKind.self)
        try expectTable("PatchedKind", lists: PatchedKind.self)
        try expectTable("Reason", lists: Refusal.Reason.self)
        try expectTable("Cause", lists: Cause.self) { $0.description }
        try expectTable("Settings", lists: Setting.self)
    }

    private typealias Field = (tag: UInt8, value: ArraySlice<UInt8>)

    private func fields(of row: ArraySlice<UInt8>) -> [Field] {
        var rest = row
        var fields: [Field] = []
        while let tag = rest.popFirst(), let high = rest.popFirst(), let low = rest.popFirst() {
            let length = Int(high) << 8 | Int(low)
            fields.append((tag, rest.prefix(length)))
            rest = rest.dropFirst(length)
        }
        return fields
    }

    private func fields(inside tag: UInt8, of outer: [Field]) -> [Field] {
        outer.filter { $0.tag == tag }.flatMap { fields(of: $0.value) }
    }

    private func goldenBytes(of module: String) throws -> [[UInt8]] {
        let test = Page.root.appending(path: "Tests/Unit/\(module)/GoldenTests.swift").path
        return try GoldenFile.all(of: 1, beside: test).compactMap { try $0.bytes() }
    }

    @Test("each field of the golden messages and records has its row")
    func tags() throws {
        let messages = try goldenBytes(of: "WireTests").flatMap { fields(of: $0.dropFirst(4)) }
        let records = try goldenBytes(of: "RecordFormatTests")
            .filter { $0.starts(with: "electrec".utf8) }
            .flatMap { fields(of: $0.dropFirst(72).dropLast(32)) }
        let decrees = fields(inside: Wire.Tag.decree, of: messages)
        let tables = [
            ("Tag", messages),
            ("ClusterState", decrees),
            ("Member", fields(inside: ClusterState.Tag.member, of: decrees)),
            ("Record", records),
            ("Founder", fields(inside: 3, of: records)),
        ]
        for (table, fields) in tables {
            let missing = Set(fields.map { "\($0.tag)" }).subtracting(try page.keys(of: table))
            #expect(!fields.isEmpty && missing.isEmpty, "\(table) lacks \(missing)")
        }
    }

    @Test("each row of the bounds begins with the limits of the code")
    func bounds() throws {
        let session = SessionLimits()
        let limits: KeyValuePairs<String, [Int]> = [
            "unfinished handshakes": [
                session.halfOpenMax, 1, session.halfOpenMaxPerSource, session.unfinishedMax,
            ],
            "sessions": [session.peersMax, session.sessionsPerPeerMax],
            "fragments": [Reassembly.bytesMax],
            "sockets for addresses of members": [Sockets.sendersMax],
            "known non-members": [Limits().nonMemberPeersMax],
            "hosts that ask to join": [Limits().pendingJoinsMax],
            "members": [ClusterState.memberLimit, Decree.lengthLimit],
            "waiting commands": [CommandQueue.waitingLimit],
            "results of commands": [CommandQueue.verdictsLimit],
            "connections": [
                SocketLimit.connections, ControlServer.connectionsPerUser, ControlServer.reserve,
            ],
            "a call": [FrameSplitter.requestLimit],
            "unread replies": [ClientConnection.outputMax],
        ]
        let socket = try Page("man/electd-socket.7.adoc").part("limits")
        let rows = try page.section("== Bounds").rows + socket.rows
        for (buffer, numbers) in limits {
            let row = try #require(rows.first { $0[0] == buffer }, "no row '\(buffer)'")
            let shown = row[1].filter { $0 != "," }.split(separator: " ").compactMap { Int($0) }
            #expect(shown.starts(with: numbers), "\(buffer)")
        }
    }

    @Test("the limit of numbers is that of the code")
    func largestNumber() {
        let exponent = Ballot.receivedNumberLimit.trailingZeroBitCount
        #expect(page.lines.contains { $0.contains("below 2^\(exponent)") })
    }
}
