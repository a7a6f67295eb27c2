// SPDX-License-Identifier: Apache-2.0

import Election
import GoldenFile
import Paxos
@testable import RecordFormat
import Testing

/// The state directory from the first start on, with crashes and damaged files.
@Suite struct StateDirectoryTests {
    private let identity = Identity(
        privateKey: [UInt8](repeating: 7, count: 32),
        publicKey: Sample.db1.key
    )
    private let founder = RecordSample.founder.record

    private func created() throws -> FakeDirectory {
        let directory = FakeDirectory()
        _ = try directory.create(identity, founder, ToyHash.self)
        return directory
    }

    private func memory(_ directory: FakeDirectory) throws -> StoredState<ToyHash> {
        try directory.loadState(ToyHash.self)
    }

    @Test("a new directory is empty, and not a lost memory")
    func none() throws {
        #expect(try memory(FakeDirectory()) == .none)
    }

    @Test("a new identity is read back, with its record in both copies, readable only by its owner")
    func create() throws {
        let directory = FakeDirectory()
        let slots = try directory.create(identity, founder, ToyHash.self)
        #expect(try memory(directory) == .whole(identity, founder, slots))
        #expect(directory.files["record"]?.count == 2 << 20)
        #expect(directory.modes == ["identity": 0o600, "record": 0o600])
        directory.badSides = [.a]
        guard case .whole(_, let record, _) = try memory(directory) else {
            Issue.record("the second copy alone is not enough")
            return
        }
        #expect(record == founder)
    }

    @Test(
        "a power failure while the files are created leaves nothing, or an identity that has sent nothing"
    )
    func crashWhileCreating() throws {
        let expected: [StoredState<ToyHash>] = [.none, .lost(.noRecord)]
        for steps in expected.indices {
            let directory = FakeDirectory()
            directory.stepsLeft = steps
            #expect(throws: FakeDirectory.Fault.powerFailed) {
                try directory.create(identity, founder, ToyHash.self)
            }
            #expect(try memory(directory) == expected[steps])
        }
    }

    @Test("one file without the other is a lost memory")
    func oneWithoutTheOther() throws {
        let directory = try created()
        directory.files["identity"] = nil
        #expect(try memory(directory) == .lost(.noIdentity))
    }

    @Test("a damaged identity is a lost memory, a newer one is left alone")
    func identityFile() throws {
        let directory = try created()
        let whole = identity.encoded(ToyHash.self)
        for index in whole.indices {
            var bytes = whole
            bytes[index] ^= 4
            directory.files["identity"] = bytes
            #expect(try memory(directory) == .lost(.brokenIdentity))
            directory.files["identity"] = Array(whole.prefix(index))
            #expect(try memory(directory) == .lost(.brokenIdentity))
        }
        directory.files["identity"] = whole + [0]
        #expect(try memory(directory) == .lost(.brokenIdentity))

        var newer = Array(whole.dropLast(32))
        newer[11] = 2
        directory.files["identity"] = sealed(newer, ToyHash.self)
        let unreadable = Unreadable(file: "identity", reason: "its format is 2")
        #expect(try memory(directory) == .unreadable(unreadable))
    }

    @Test("a bad sector in one copy is ignored, in both it is an error")
    func badSectors() throws {
        let directory = try created()
        for side in RecordSide.allCases {
            directory.badSides = [side]
            guard case .whole(_, let record, var slots) = try memory(directory) else {
                Issue.record("nothing remembered without \(side)")
                continue
            }
            #expect(record == founder)
            let (_, writes) = slots.renew(record)
            #expect(writes.map(\.side) == [side, side.other])
        }
        directory.badSides = RecordSide.allCases
        #expect(throws: FakeDirectory.Fault.badSector) { try memory(directory) }
    }

    @Test("each start writes the record again, and the next start reads that one")
    func renew() throws {
        let directory = try created()
        for number in UInt64(1)...5 {
            guard case .whole(_, let record, var slots) = try memory(directory) else {
                Issue.record("forgotten at start \(number)")
                return
            }
            #expect(record.id == RecordID(number))
            let renewed = try directory.renew(record, &slots)
            #expect(renewed.id == RecordID(number + 1))
        }
    }

    @Test("the page cache of a killed process is synced before a copy is overwritten")
    func syncsBeforeRenewing() throws {
        let directory = try created()
        guard case .whole(_, let record, var slots) = try memory(directory) else {
            Issue.record("nothing remembered")
            return
        }
        directory.log = []
        _ = try directory.renew(record, &slots)
        #expect(directory.log == ["sync", "write", "sync", "write", "sync"])
    }

    @Test("a power failure between the writes of a start loses nothing")
    func crashWhileRenewing() throws {
        for steps in 0..<5 {
            let directory = try created()
            guard case .whole(_, let record, var slots) = try memory(directory) else {
                Issue.record("nothing remembered")
                return
            }
            directory.stepsLeft = steps
            #expect(throws: FakeDirectory.Fault.powerFailed) {
                try directory.renew(record, &slots)
            }
            guard case .whole(_, let after, _) = try memory(directory) else {
                Issue.record("lost after \(steps) steps")
                return
            }
            #expect(after.id == RecordID(steps <= 1 ? 1 : 2))
            #expect(after.origin == founder.origin)
        }
    }

    @Test(
        "the files of a lost identity get a free name, and the next start makes a new identity"
    )
    func setAside() throws {
        let directory = try created()
        directory.files["record"] = [UInt8](repeating: 0, count: 2 << 20)
        #expect(try memory(directory) == .lost(.noWholeCopy))
        #expect(try directory.setAside() == "lost.1")
        #expect(try memory(directory) == .none)
        #expect(directory.files.keys.sorted() == ["identity.lost.1", "record.lost.1"])

        _ = try directory.create(identity, founder, ToyHash.self)
        directory.files["record"] = nil
        #expect(try directory.setAside() == "lost.2")
        #expect(try memory(directory) == .none)
    }

    @Test("a power failure while files are set aside leaves a lost memory, never an empty one")
    func crashWhileSettingAside() throws {
        for steps in 0..<2 {
            let directory = try created()
            directory.files["record"]?.removeAll()
            directory.stepsLeft = steps
            #expect(throws: FakeDirectory.Fault.powerFailed) { try directory.setAside() }
            let lost: StateLoss = steps == 0 ? .noWholeCopy : .noIdentity
            #expect(try memory(directory) == .lost(lost))
        }
    }
}

/// A state directory in memory. Its power can fail after a number of steps, and its sectors
/// can be bad.
final class FakeDirectory: StateDirectory, Disk {
    enum Fault: Error, Equatable {
        case powerFailed
        case badSector
        case noSuchFile
    }

    var files: [String: [UInt8]] = [:]
    var modes: [String: UInt32] = [:]
    /// The number of changes that succeed before the power fails.
    var stepsLeft = Int.max
    /// All writes and syncs, in order.
    var log: [String] = []
    /// Areas of `record` that cannot be read.
    var badSides: [RecordSide] = []

    private func step() throws(Fault) {
        guard stepsLeft > 0 else { throw .powerFailed }
        stepsLeft -= 1
    }

    func contains(_ name: String) throws(Fault) -> Bool { files[name] != nil }

    func read(_ name: String, at offset: Int, count: Int) throws(Fault) -> [UInt8] {
        guard let file = files[name] else { throw .noSuchFile }
        if name == "record", badSides.contains(where: { $0.offset == offset }) { throw .badSector }
        return Array(file.dropFirst(offset).prefix(count))
    }

    func replace(
        _ name: String,
        with bytes: [UInt8],
        mode: UInt32,
        durable: Bool
    ) throws(Fault) {
        try step()
        files[name] = bytes
        modes[name] = mode
    }

    func rename(_ name: String, to other: String) throws(Fault) {
        try step()
        files[other] = files.removeValue(forKey: name)
    }

    func write(_ bytes: [UInt8], at offset: Int) throws(Fault) {
        try step()
        log.append("write")
        files["record"]?.replaceSubrange(offset..<offset + bytes.count, with: bytes)
    }

    func sync() throws(Fault) {
        try step()
        log.append("sync")
    }
}
