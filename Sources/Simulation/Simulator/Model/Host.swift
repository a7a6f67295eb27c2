// SPDX-License-Identifier: Apache-2.0

import Election
import JobRules
import Paxos
import Session
import RecordFormat
import JobHost
import Placement

struct Host {
    let index: Int
    /// A lost disk makes a new one.
    var node: NodeID
    var incarnation: UInt64 = 0
    /// The entry for the founding decree.
    var member: MemberEntry
    var clock: HostClock
    /// Counts power failures. A page of an earlier boot is void.
    var boot = 0
    var drive: Drive
    /// The record that a start after a power failure would find; nil if it is lost.
    var record: Record? {
        get { memory?.record }
        set { memory = newValue.map { StoredRecord($0) } }
    }
    /// The record in an object, so that read access copies nothing.
    private(set) var memory: StoredRecord?
    /// The newest synced write of this node.
    var stored = RecordID(1)
    /// Whether a copy was damaged since both were written.
    var hasDamagedCopy = false
    /// Whether a sync has failed, so that the disk may hold anything.
    var hasFailed = false
    var page = Page()
    var machine = Machine()
    var process: Process?
    /// Removed from the cluster. It does not start again.
    var isRetired = false
    /// The host whose state directory this is: itself or, for a copied disk, the original.
    var stateOwner: Int
    var image: DiskImage?
    var holdups: [Holdup] = []
    var idle = Traffic()
    /// Whether its release counts a lease by the `drift` setting, as 0.1.0 does.
    var countsByDrift = false
    var versions: ClosedRange<UInt8> = 1...1
    /// The number of its present address (`Place`).
    var move = 0
    var staysDown = false
    var isReady = true
    /// The file `outlived` of the state directory (R25, recovery).
    var outlived: (cluster: ClusterID?, survivors: [NodeID]) = (nil, [])
    /// The file `leaving`, which names an identity.
    var leaving: NodeID?
    /// The file `placement` of the runtime directory, and the boot in which it was written.
    var jobMemory = (text: "", boot: 0)
    var historyFile = HistoryFile()

    mutating func endProcess() {
        if let memory = process?.inspect({ $0.policy.memory }), memory.epoch > 0 {
            jobMemory = (memory.text, boot)
        }
        if let survivors = process?.inspect({ $0.outlived }), !survivors.isEmpty {
            outlived = (record?.cluster, survivors)
        }
        if let process, process.isStarted {
            leaving = process.inspect { $0.hasAskedToLeave } ? node : nil
        }
        process = nil
    }
}

final class StoredRecord {
    let record: Record

    init(_ record: Record) { self.record = record }
}

struct DiskImage {
    let drive: Drive
    let node: NodeID
}

/// The lease page of a host. It stays as it is when the process is killed.
struct Page: Hashable {
    var standing = Standing.unsure
    var decree: Decree?
    var validUntil = Instant.zero
    var boot = 0
}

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

/// The sketched session with another host, and the handshake that is under way.
struct Link {
    var session: Int?
    /// The session for the next message only, because its initiator has heard nothing there.
    var replyOn: Int?
    var opening: Int?
    var suspected: Moment?
    /// The address from which the newest packet came, and when that packet was sent.
    var heardFrom = 0
    var heardAt: Moment = 0
}

enum Waiting {
    case packet(Packet)
    case stored(RecordID, failed: Bool)
    case timer
}
