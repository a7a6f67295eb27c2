// SPDX-License-Identifier: Apache-2.0

import Election
import JobHost
import JobRules
import Paxos
import Placement
import RecordFormat
import Session

/// One run of a host's daemon, from its start until it exits or is killed.
///
/// This is a class, so that reading one field does not copy the replica.
final class DaemonProcess {
    typealias SimulatedReplica = Replica<MixDigest, JobPolicy>

    /// An input that has arrived while the process was frozen.
    enum PendingInput {
        case packet(Packet)
        case syncResult(RecordID, failed: Bool)
        case timer
    }

    /// A random number that distinguishes this process from the host's earlier ones.
    let run: UInt64
    var replica: SimulatedReplica
    /// When the replica's timer fires, if it is set.
    var timerAt: Moment?

    // Start and end.
    /// False until both copies of the record are written, after which the replica starts.
    var isStarted = false
    /// The record that the process writes at its start, and then gives to the replica.
    var recordAtStart: Record?
    /// The end of the lease that the previous process has left on the page.
    var inheritedLeaseEnd: Instant?
    var isStopping = false
    /// Whether the process exits as soon as the replica allows it, and leaves its page as it is.
    var isRestarting = false

    // Freezes.
    var isFrozen = false
    /// The effects of the last step that a freeze has held back.
    var pendingEffects: Slice<Effects>?
    var inbox: [PendingInput] = []

    // The disk.
    var recordSlots = RecordSlots<MixDigest>(a: nil, b: nil)
    /// The write that is under way, and the record that waits for it to finish.
    var diskOperation: DiskOperation?
    var queuedRecord: Record?
    /// The newest write that the replica knows to be on disk.
    var syncedRecordID = RecordID(0)
    var knowsOfFailedSync = false

    // The network.
    /// The real sessions; nil in a world with fake ones.
    var sessionLayer: SessionLayer?
    /// One entry for each host of the world.
    var peers: [PeerLink]
    var observedAddresses = ObservedAddresses<NodeID, HostAddress>()

    // The job.
    var job = JobHost(JobControl(holdLimit: .zero))
    var jobFiles = JobFiles()
    /// Prevents recursion, because the job's rules and the replica give inputs to each other.
    var isSteppingJob = false
    /// The value of `Host.isReady` that the replica was last given.
    var isReady = true

    // What the checks have seen of this process.
    /// The state of the page that watchers were last told about.
    var lastSummaryForWatchers = Page().summary
    /// When the last grant from each node ends.
    var grantEnds = NodeTable<Instant>()
    var slotReports = NodeTable<SlotReport>()
    var lastProposal: DecreeID?
    /// The value of the replica's `membersUntil` that was last checked.
    var checkedMembersUntil = Instant.zero
    var knownRuns: [KnownRuns] = []
    /// Whether the process was told of an older image or a copy (R23, copies and old images).
    var mustNotVote = false

    init(run: UInt64, seed: UInt64, hostCount: Int) {
        self.run = run
        replica = Replica(seed: seed)
        peers = Array(repeating: PeerLink(), count: hostCount)
        // The checks also need to see the messages that still wait for the disk.
        replica.transcript = Effects()
    }

    /// Whether the replica can take an input now.
    var isResponsive: Bool { isStarted && !isFrozen }

    var renewedAt: Instant { inspect { $0.renewedAt } }

    var deadline: Instant? { inspect { $0.deadline } }

    func answer(at now: Instant) -> Answer { inspect { $0.answer(at: now) } }

    /// Reads the replica in place. It is large, and Swift copies a property of a class before a call.
    func inspect<Value>(_ read: (inout SimulatedReplica) -> Value) -> Value { read(&replica) }
}
