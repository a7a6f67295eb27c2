// SPDX-License-Identifier: Apache-2.0

import FakeElectd
import FoundationEssentials
import Glibc
import Linux
import SystemPackage
import Testing

@testable import ElectClient

/// Clients/README.md explains the table.
@Suite("The table that the readers of all libraries share")
struct ReaderTableTests {
    struct Row: Decodable, CustomTestStringConvertible {
        let name, view, members: String
        let status: [String: JSON]?
        let page, earlierPage: [String: Int64]?
        let socket, link, chown, truncate, delete, forbidden: String?

        var testDescription: String { name }

        enum CodingKeys: String, CodingKey {
            case name, view, members, status, page, socket, link, chown, truncate, delete, forbidden
            case earlierPage = "earlier_page"
        }
    }

    struct Table: Decodable {
        let status: [String: JSON]
        let page: [String: Int64]
        let results: [String: String]
        let rows: [Row]
    }

    struct JSON: Codable {
        let value: any Encodable & Sendable

        init(_ value: any Encodable & Sendable) { self.value = value }

        init(from decoder: any Decoder) throws {
            let container = try decoder.singleValueContainer()
            let types: [any (Codable & Sendable).Type] = [
                Int64.self, Bool.self, String.self, [JSON].self, [String: JSON].self,
            ]
            for type in types {
                guard let decoded = try? container.decode(type) else { continue }
                value = decoded
                return
            }
            value = String?.none
        }

        func encode(to encoder: any Encoder) throws { try value.encode(to: encoder) }
    }

    static let shared = Result<Table, any Error> {
        let folder = FilePath(#filePath).removingLastComponent()
        let bytes = try File.contents("\(folder)/../../../Clients/readers.json", limit: 1 << 20)
        return try JSONDecoder().decode(Table.self, from: Data(bytes))
    }

    private let table: Table
    private let directory: TemporaryDirectory

    /// Makes a socket on which nobody listens, beside valid files.
    init() throws {
        table = try Self.shared.get()
        directory = try TemporaryDirectory()
        let made = unsafe mknod(path("electd.sock"), S_IFSOCK | 0o600, 0)
        try #require(made == 0)
        try publish()
    }

    private func path(_ name: String) -> String { "\(directory.path)/\(name)" }

    private func fromNow(_ seconds: Int64) -> Int64 { BootClock.now() + seconds * 1_000_000_000 }

    private func publish(status edits: [String: JSON]? = nil, page fields: [String: Int64]? = nil)
        throws
    {
        let bootID = try BootClock.bootID()
        let digits = bootID.map { String(String(0x100 + Int($0), radix: 16).dropFirst()) }
        var status = table.status
        status["boot_id"] = JSON(digits.joined(separator: ""))
        status.merge(edits ?? [:]) { $1 }
        for (key, entry) in status where key.hasSuffix("_boottime_ns") {
            status[key] = JSON(fromNow(entry.value as? Int64 ?? 0))
        }
        try JSONEncoder().encode(status).write(to: URL(filePath: path("status.json")))

        func field(_ name: String) -> Int64 { fields?[name] ?? table.page[name] ?? 0 }
        var page = [UInt8](repeating: 0, count: 4096)
        func put(_ bytes: [UInt8], at offset: Int) {
            page.replaceSubrange(offset..<offset + bytes.count, with: bytes)
        }
        func put(word: Int64, at offset: Int) {
            put((0..<8).map { UInt8(truncatingIfNeeded: word >> (8 * $0)) }, at: offset)
        }
        let namespace = Int64(try BootClock.timeNamespace())
        put(Array("ELECTLP\(field("version"))".utf8), at: 0)
        put(word: field("sequence") | field("answer") << 32, at: 8)
        put(field("other_boot") == 0 ? bootID : Array(repeating: 0x11, count: 16), at: 16)
        put(word: field("epoch"), at: 32)
        put(word: field("decree"), at: 40)
        put(word: fromNow(field("valid_until")), at: 48)
        put(Array((status["leader"]?.value as? String ?? "").utf8), at: 64)
        put(Array("db1".utf8), at: 128)
        put(word: namespace + field("time_namespace"), at: 208)
        put(word: (BootClock.offset() ?? 0) + field("clock_shift"), at: 216)
        put(word: namespace + field("shift_namespace"), at: 224)
        put(word: field("status_revision"), at: 280)
        try Data(page).write(to: URL(filePath: path("lease")))
    }

    /// Returns false if the row needs root or a disk, and this test lacks it.
    private func tamper(_ row: Row) throws -> Bool {
        if let name = row.socket { _ = unsafe rename(path("electd.sock"), path(name)) }
        if let name = row.truncate { _ = unsafe truncate(path(name), 0) }
        if let name = row.delete { _ = unsafe unlink(path(name)) }
        if let name = row.link {
            _ = unsafe rename(path(name), path("target"))
            _ = unsafe symlink("target", path(name))
        }
        if let name = row.chown { return unsafe chown(path(name), geteuid() + 1, .max) == 0 }
        guard row.page?["other_boot"] != nil else { return true }
        return try !File.open(path("lease")).isInMemory
    }

    private func describe(_ view: ClusterView) -> String {
        func describe(_ one: ClusterView.Member) -> String {
            "\(one.name),\(one.host),\(one.labels["port"] ?? ""),\(one.isUp),\(one.isLocal)"
        }
        let members = view.members.map(describe).joined(separator: " ")
        return "\(view.epoch) \(view.leader.map(describe) ?? "unknown") \(members)"
    }

    private func describe(_ list: ClusterMembers) -> String {
        let members: [String] = list.members.map { one in
            "\(one.name),\(one.host),\(one.labels["port"] ?? ""),\(one.isUp),\(one.isLocal),"
                + "\(one.role),\(one.isDrained)"
        }
        return "\(list.decree) \(list.isCurrent) \(members.joined(separator: " "))"
    }

    private func result(of query: () async throws -> String) async throws -> String {
        do { return try await query() } catch let error as ClientError
            where error.socketWithoutDaemon != nil
        {
            return "socket"
        }
    }

    @Test("each row gives its results", arguments: try shared.get().rows)
    func results(of row: Row) async throws {
        try publish(page: row.earlierPage)
        let earlier = try await Electd.view(socket: path("electd.sock"))
        #expect(earlier.leader != nil, "an earlier answer, which must not be kept")
        try publish(status: row.status, page: row.page)
        guard try tamper(row) else { return }
        let socket = path(row.socket ?? "electd.sock")
        let view = try await result { describe(try await Electd.view(socket: socket)) }
        #expect(view == table.results[row.view])
        let members = try await result { describe(try await Electd.members(socket: socket)) }
        #expect(members == table.results[row.members])
        let forbidden: String? = (try? PublicFiles(beside: socket).statusOrUnsure()).map { status in
            "\(status.answer.leader ?? "unknown") \(ClusterMembers(status).isCurrent)"
        }
        if let expected = row.forbidden { #expect((forbidden ?? "error") == expected) }
    }

    @Test("a query that is already cancelled fails, although the files could answer")
    func cancelled() async {
        let socket = path("electd.sock")
        await withDiscardingTaskGroup { group in
            group.cancelAll()
            group.addTask {
                await #expect(throws: CancellationError.self) {
                    try await Electd.view(socket: socket)
                }
                await #expect(throws: CancellationError.self) {
                    try await Electd.members(socket: socket)
                }
            }
        }
    }
}
