// SPDX-License-Identifier: Apache-2.0

import Election
import Paxos

// A host whose test fails gets no hand-over. However, it keeps its vote and its leadership, because the
// fault may pass before the next record is written.
//
//     test ──▶ RecordWriter.fault ──▶ replica ── acks and heartbeats ──▶ the status of every member

extension Node {
    var isVoter: Bool { publisher.published.decree?.quorum.contains(me) ?? false }

    /// No election depends on an observer's disk, so an observer is spared the write.
    func testDisk(at now: Instant) { writer.testDisk(writing: isVoter, at: now) }

    func reportDisk(at now: Instant) {
        let canStore: Bool = writer.fault(at: now) == nil
        guard canStore != replica.inspect({ $0.canStore }) else { return }
        step(.asked(.reportDisk(canStore: canStore)), at: now)
        writeFiles(at: now)
    }
}
