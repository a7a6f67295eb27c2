// SPDX-License-Identifier: Apache-2.0

import Election
import JobHost
import JobRules
import Paxos
import Placement
import RecordFormat
import Session

/// A class, so that read access copies nothing.
final class Process {
    let run: UInt64
    var replica: Replica<MixDigest, JobPolicy>
    /// False until both copies of the record are written.
    var isStarted = false
    var isPaused = false
    var isStopping = false
    /// The readiness that the replica knows.
    var isReady = true
    var job = JobHost(JobControl(holdLimit: .zero))
    var isFollowingJobs = false
    var jobFiles = JobFiles()
    /// Whether it exits as soon as the replica allows it, and leaves its page as it is.
    var isRestarting = false
    /// The newest write that the process knows to be on disk.
    var stored = RecordID(0)
    var slots = RecordSlots<MixDigest>(a: nil, b: nil)
    /// The state that watchers were last told.
    var told = Snapshot(Page())
    /// When the last grant from each node ends.
    var grants = NodeTable<Instant>()
    var reports = NodeTable<Report>()
    /// The last value that it has proposed as its own.
    var made: DecreeID?
    /// The end of its list of members, as last checked.
    var membersUntil = Instant.zero
    /// The end of the lease that the previous process has left.
    var inherited: Instant?
    /// The real sessions; nil with sketched ones.
    var sessionLayer: SessionLayer?
    var observedAddresses = ObservedAddresses<NodeID, Place>()
    var met: [KnownRuns] = []
    /// Whether the process was informed of an older image or a copy (R23, copies and old images).
    var mustNotVote = false
    /// The present write, and the record that waits for it.
    var operation: DiskOperation?
    var waiting: Record?
    /// The record at the start.
    var record: Record?
    var hasHeardOfFailure = false
    /// The effects that a pause has held back.
    var rest: Slice<Effects>?
    /// The input that has come during a pause.
    var inbox: [Waiting] = []
    var timer: Moment?
    var links: [Link]

    init(run: UInt64, seed: UInt64, hosts: Int) {
        self.run = run
        replica = Replica(seed: seed)
        links = Array(repeating: Link(), count: hosts)
        replica.transcript = Effects()
    }

    var renewedAt: Instant { inspect { $0.renewedAt } }

    var deadline: Instant? { inspect { $0.deadline } }

    func answer(at now: Instant) -> Answer { inspect { $0.answer(at: now) } }

    /// Reads the replica in place. It is large, and a property of a class is copied before a call.
    func inspect<Value>(_ read: (inout Replica<MixDigest, JobPolicy>) -> Value) -> Value {
        read(&replica)
    }
}

enum Waiting {
    case packet(Packet)
    case stored(RecordID, failed: Bool)
    case timer
}
