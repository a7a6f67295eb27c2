// SPDX-License-Identifier: Apache-2.0

public import JobTypes
public import Paxos

/// Everything that can happen to a replica. `Replica.step` handles one input at a time.
public enum Input: Sendable {
    /// The first input after the process starts. The caller must already have rewritten the record
    /// as write `Recovered.record.id`, so that each process begins with a write number of its own.
    case started(Recovered)
    /// A new session is ready. The replica greets the node over it (R23, copies and old images).
    case connected(NodeID)
    /// A message has arrived from a node that the session layer has authenticated (R2, identity).
    /// `session` is the time at which the session's handshake began.
    case received(Message, from: NodeID, session: Instant)
    case unusablePatch(UnusablePatch, from: NodeID)
    case stored(RecordID)
    /// A write or a sync has failed. The replica halts instead of retrying (R4, sync before reply).
    case storageFailed
    case deadline
    case asked(LocalRequest)
    /// The peer's port is unreachable, a hint that its process has ended. This host may then
    /// canvass earlier, but no wait that safety needs gets shorter.
    case unreachable(NodeID)
    /// Reports the source address (`host:port`) of a member's authenticated datagrams, or nil if it
    /// is one of the member's configured addresses. The leader records a new address in a decree.
    case located(NodeID, address: String?)
}

/// What a replica starts from: its configuration, and the state that the previous process left.
public struct Recovered: Sendable {
    public var record: Record
    public var own: OwnHost
    /// The end of the lease that the previous process published in shared memory (the lease page).
    /// It lets a leader restart without losing its lease. Nil unless it was published during this
    /// boot, under the record's decree.
    public var inherited: Instant?
    /// Until when an earlier, deleted lease page may still say `leader`. Programs keep such a page
    /// mapped if it was removed after a crash, and the daemon cannot withdraw it.
    public var lostPageEndsBy = Instant.zero
    /// The value of `Replica.outlived` that the previous process saved for the record's cluster.
    public var outlived: [NodeID] = []
    /// The value of `Replica.hasAskedToLeave` that the previous process saved.
    public var hasAskedToLeave = false
    /// Whether a cluster with this host's cluster key may exist already. A founder then listens for it
    /// before it helps to create one (R10, founding).
    public var clusterMayExist = false
    /// What the `LeaderPolicy` of a previous process has saved since the host booted.
    public var savedPolicy = ""

    public init(
        record: Record,
        member: MemberEntry,
        clusterName: String,
        settings: Settings,
        run: UInt64,
        inherited: Instant? = nil
    ) {
        self.record = record
        own = OwnHost(member: member, clusterName: clusterName, settings: settings, run: run)
        self.inherited = inherited
    }
}

/// What the programs and operators on this host can ask of its replica.
public enum LocalRequest: Hashable, Sendable {
    /// An operator's command. It waits for a leader if there is none, and results in exactly one
    /// `Event.answered`. With `retriesIfPostponed`, it is retried after a temporary refusal.
    case command(Ask, retriesIfPostponed: Bool = false)
    /// The caller of this command has stopped waiting, so report its outcome so far at once.
    case abandon(RequestID)
    /// Replaces the whole list of members, subject to the checks that apply to every command. Only
    /// the stories and the simulator use it.
    case members([MemberEntry], id: RequestID)
    /// Whether programs hold this host's leadership, and the hints that it sends to the others.
    case report(LocalJob)
    /// Whether this host's tests of its disk pass. The replica tells the other members, so that
    /// the leader does not hand over to this host.
    case reportDisk(canStore: Bool)
    /// The programs have not let go, so this host stays the leader. Each command that waits for the
    /// hand-over is refused with this reason.
    case abortHandover(String)
    /// The programs have not let go, but will be killed when the lease ends. So the commands are
    /// refused as well, this host stops renewing its lease, and the voters then hold an election.
    case stepDown(String)
    /// This process will end (SIGTERM). A leader first hands over.
    case stop
    /// This process will be restarted (SIGUSR1), and this host keeps its leadership. A leader first
    /// asks for a lease of this length.
    case restart(grace: TimeSpan)
}

/// The things to do now, in the only order that is safe:
///
///     withdraw ▶ write ▶ send ▶ publish ▶ emit
///
/// The program around the replica, its *shell*, simply performs the effects one by one. It never
/// has to hold one back: a message or an event that depends on a write is returned only by the step
/// for `Input.stored` (R4, sync before reply).
public struct Effects: Hashable, Sendable {
    /// Whether the published answer claims a leadership, or a length of lease, that this host no
    /// longer has. It must then be withdrawn before anything else is done.
    public var withdraw = false
    /// If this step has learned a new decree, the cause that the decree records.
    public var cause: Cause?
    /// The record to write, if any. At most one write is under way at a time.
    public var records: [Record] = []
    public var messages: [Envelope] = []
    public var events: [Event] = []

    public init() {}
}

/// One action that the daemon or the simulator must perform for the replica.
public enum Effect: Sendable {
    /// Take back the published claim to lead: from the lease page first, with a full memory fence,
    /// and then from the files and the socket (R18, release). This must not wait for the disk.
    case withdraw
    case write(Record)
    case send(Envelope)
    /// Publish what `Replica.answer` returns at this moment (R16, no cached answer).
    case publish
    case emit(Event)
}

extension Effects: RandomAccessCollection {
    public var startIndex: Int { 0 }
    public var endIndex: Int {
        (withdraw ? 1 : 0) + records.count + messages.count + 1 + events.count
    }

    public subscript(position: Int) -> Effect {
        var index = position
        if withdraw {
            if index == 0 { return .withdraw }
            index -= 1
        }
        if index < records.count { return .write(records[index]) }
        index -= records.count
        if index < messages.count { return .send(messages[index]) }
        index -= messages.count
        return index == 0 ? .publish : .emit(events[index - 1])
    }
}

/// An outgoing message, with its receiver and the instructions for the session layer.
public struct Envelope: Hashable, Sendable {
    public var to: NodeID
    /// Identifies the message. A retransmission keeps the number, so that the receiver can combine
    /// fragments from several attempts.
    public var number: UInt64
    public var attempt: Int
    /// Whether the receiver has been silent for more than a lease, and so may have lost the
    /// session.
    public var isInDoubt = false
    /// Whether the session layer should send this message at once to all of the peer's addresses,
    /// including those that do not answer, even if an earlier transmission is still being paced.
    public var isUrgent = false
    public var message: Message
    /// The message's decree as a patch, which the caller may send instead of the whole decree.
    public var patch: DecreePatch?
    /// The priority with which the decree's fragments are sent. It is set only if the message
    /// carries a decree and the receiver acknowledges fragments.
    public var transfer: TransferPriority?

    public init(to: NodeID, number: UInt64, attempt: Int = 0, message: Message) {
        self.to = to
        self.number = number
        self.attempt = attempt
        self.message = message
    }

    /// Whether to start a new handshake because the receiver may have lost the session. This is
    /// true if the receiver has not been heard for a lease, and on every third retransmission.
    public var needsNewHandshake: Bool { isInDoubt || (attempt > 0 && attempt.isMultiple(of: 3)) }
}
