// SPDX-License-Identifier: Apache-2.0

public import Paxos

public enum Input: Sendable {
    /// The first input. The record has been written again before, under `Recovered.record.id`.
    case started(Recovered)
    /// A new session is ready. The replica greets the node over it (R23).
    case connected(NodeID)
    /// The session has authenticated the node (R2, identity). `session` is the time when
    /// its handshake began.
    case received(Message, from: NodeID, session: Instant)
    case unusablePatch(UnusablePatch, from: NodeID)
    case stored(RecordID)
    /// A write or a sync has failed. It is never repeated: this run ends (R4).
    case storageFailed
    case deadline
    case asked(Request)
    /// The peer's port is unreachable, a hint that its process has ended. This host may then
    /// canvass earlier, but no wait that safety needs gets shorter.
    case unreachable(NodeID)
    /// The address (`host:port`) that the member's authenticated datagrams come from; nil if it is
    /// one of its own. The leader writes a new address into a decree.
    case located(NodeID, address: String?)
}

public struct Recovered: Sendable {
    public var record: Record
    /// This host's entry, for the first decree or a request to join. The name and the settings are
    /// for the first decree.
    public var member: Member
    public var clusterName: String
    public var settings: Settings
    /// A random number that no other run has.
    public var run: UInt64
    /// The end of the lease that the last run left on the lease page; nil unless that was in this
    /// boot, under the decree of the record.
    public var inherited: Instant?
    /// The only cluster whose decree a host without one takes; nil for any.
    public var wantedCluster: ClusterID?
    /// `Replica.outlived` of the last run in the cluster of the record.
    public var outlived: [NodeID] = []
    /// `Replica.hasAskedToLeave` of the last run.
    public var hasAskedToLeave = false
    public var versions = ProtocolVersion.supported
    /// A simulator changes these two to run older releases.
    package var abilities = Abilities.all
    package var clocks = ClockBound.slewed
    package var limits = Limits()

    public init(
        record: Record,
        member: Member,
        clusterName: String,
        settings: Settings,
        run: UInt64,
        inherited: Instant? = nil
    ) {
        self.record = record
        self.member = member
        self.clusterName = clusterName
        self.settings = settings
        self.run = run
        self.inherited = inherited
    }
}

public enum Request: Hashable, Sendable {
    /// An operator's command. It gets exactly one `Event.answered`, and waits for a leader until then.
    /// With `retriesIfPostponed` it also waits while the leader refuses it for now.
    case command(Ask, retriesIfPostponed: Bool = false)
    /// The caller of this command waits no longer, so the answer comes at once.
    case abandon(RequestID)
    /// A whole list of members, checked by the same rules. Only the explorer and
    /// the simulator use it.
    case members([Member], id: RequestID)
    case job(JobRequest)
    /// This process will be restarted (SIGUSR1), and this host keeps its leadership. A leader first
    /// asks for a lease of this length.
    case restart(grace: Span)
}

/// The things to do now, in the only order that is safe:
///
///     withdraw ▶ write ▶ send ▶ publish ▶ tell
///
/// A shell, the program around a replica, is a loop over this list. A message or an event that
/// rests on a write is not in the list before that write is on disk (R4): the step for
/// `Input.stored` returns it.
public struct Effects: Hashable, Sendable {
    /// Whether the published answer says more than the present one, and must be withdrawn.
    public var withdraw = false
    /// The cause of the decree that this step made the newest one.
    public var cause: Cause?
    /// At most one record is being written at any time.
    public var records: [Record] = []
    public var messages: [Envelope] = []
    public var events: [Event] = []

    public init() {}
}

public enum Effect: Sendable {
    /// From the lease page first, with a full memory fence, then from the files and the socket
    /// (R18). This waits for no disk.
    case withdraw
    case write(Record)
    case send(Envelope)
    /// Publish what `Replica.answer` returns at this moment (R16, no cached answer).
    case publish
    case tell(Event)
}

extension Effects: RandomAccessCollection {
    public var startIndex: Int { 0 }
    public var endIndex: Int {
        (withdraw ? 1 : 0) + records.count + messages.count + 1 + events.count
    }

    public subscript(place: Int) -> Effect {
        var at = place
        if withdraw {
            if at == 0 { return .withdraw }
            at -= 1
        }
        if at < records.count { return .write(records[at]) }
        at -= records.count
        if at < messages.count { return .send(messages[at]) }
        at -= messages.count
        return at == 0 ? .publish : .tell(events[at - 1])
    }
}

public struct Envelope: Hashable, Sendable {
    public var to: NodeID
    /// A message that is sent again keeps its number, so the receiver can use fragments that
    /// have arrived before.
    public var number: UInt64
    public var attempt: Int
    /// Whether the receiver has been silent for long.
    public var isInDoubt = false
    /// Whether this copy must not be held back, although the receiver is silent or has had others.
    public var isUrgent = false
    public var message: Message
    /// If set, it may be sent instead of the message's decree.
    public var patch: DecreePatch?
    /// Set if the message has a decree, and the receiver acknowledges fragments.
    public var transfer: TransferPriority?

    public init(to: NodeID, number: UInt64, attempt: Int = 0, message: Message) {
        self.to = to
        self.number = number
        self.attempt = attempt
        self.message = message
    }

    /// Whether the receiver may have lost the session. Then a new handshake should begin, but not
    /// with every attempt.
    public var doubtsSession: Bool { isInDoubt || (attempt > 0 && attempt.isMultiple(of: 3)) }
}
