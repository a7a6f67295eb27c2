// SPDX-License-Identifier: Apache-2.0

import Control
@testable import Daemon
import Election
import Glibc
import Linux
import Paxos
import StateStore
import Synchronization

/// Hosts and decrees for tests.
enum Samples {
    /// A host whose key repeats one byte.
    static func node(_ name: String, _ byte: UInt8 = 1) -> NodeID {
        guard let key = PublicKey([UInt8](repeating: byte, count: PublicKey.length)) else {
            preconditionFailure("a key of \(PublicKey.length) bytes is none")
        }
        return NodeID(name: name, key: key)
    }

    static let db1 = node("db1", 1)
    static let db2 = node("db2", 2)
    static let db3 = node("db3", 3)

    /// A decree with the three members db1, db2 and db3.
    static func decree(
        slot: Slot = 7,
        epoch: UInt64 = 4,
        leader: NodeID = db1,
        cause: Cause = .expired,
        nodes: [NodeID] = [db1, db2, db3]
    ) -> Decree {
        let members = nodes.enumerated().map { index, id in
            MemberEntry(
                id: id,
                addresses: ["10.0.0.\(index + 1):7377"],
                labels: [Label(key: "url", value: "postgres://\(id.name)")]
            )
        }
        let state = ClusterState(
            cluster: Election.Digest([UInt8](repeating: 9, count: Election.Digest.length)),
            slot: slot,
            previous: .none,
            epoch: epoch,
            leader: leader,
            name: "test",
            settings: Settings(),
            members: members,
            cause: cause
        )
        return Decree(state, digest: SHA256Digest.self)
    }

    /// An instant in milliseconds.
    static func at(_ milliseconds: Int64) -> Instant { .zero + .milliseconds(milliseconds) }
}

/// A disk that a test controls, and that the worker thread uses.
final class TestDisk: RecordDestination {
    struct State {
        var written: [UInt64] = []
        var mirrored = 0
        var testsBegun = 0
        var failure: SystemError?
        /// Whether a record waits at the gate.
        var hangs: @Sendable (Record) -> Bool = { _ in true }
    }

    let state = Mutex(State())
    /// The disk hangs while a test holds this lock.
    let gate = Mutex(())

    func write(_ record: Record) throws(SystemError) {
        // A test may change `hangs` while the first record is on its way to the gate.
        while state.withLock({ $0.hangs(record) }), gate.withLockIfAvailable({ _ in }) == nil {
            usleep(1_000)
        }
        let failure = state.withLock { state in
            if state.failure == nil { state.written.append(record.id.number) }
            return state.failure
        }
        if let failure { throw failure }
    }

    func checkPath() {}

    func test() throws(SystemError) {
        state.withLock { $0.testsBegun += 1 }
        gate.withLock { _ in }
        if let failure = state.withLock({ $0.failure }) { throw failure }
    }

    func mirror() throws(SystemError) {
        let failure = state.withLock { state in
            state.mirrored += 1
            return state.failure
        }
        if let failure { throw failure }
    }
}
