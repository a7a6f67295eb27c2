// SPDX-License-Identifier: Apache-2.0

public import JobTypes
public import Paxos

/// Tells a replica which hosts make good leaders, and when a leader should hand over without a
/// command. In the daemon, the job provides the policy.
///
/// The replica only carries what the hosts report about themselves, and passes it on as `Reports`.
/// A policy cannot harm safety, because it chooses among hosts that the election allows to lead.
/// It is a value like the replica, and learns the time from the reports.
public protocol LeaderPolicy: Hashable, Sendable {
    init()

    func ranking(of reports: Reports) -> any HostRanking

    /// Called at the start if this host has a decree.
    ///
    /// - Parameters:
    ///   - saved: `Recovered.savedPolicy`.
    ///   - keepsLease: Whether this host has led before its restart, and still does.
    mutating func start(from saved: String, keepsLease: Bool, with reports: Reports)

    /// Called after each new decree, and when a host has sent a new list or this host a new report.
    mutating func update(with reports: Reports)

    /// Called with the state in each heartbeat that this host sends or follows.
    mutating func observe(_ state: JobState, on leader: NodeID, at now: Instant)

    /// Whether `move` has anything to do. If not, an idle leader need not gather the reports.
    /// A leader with `HostReport.shouldGiveWay` asks for a move in any case.
    func considersMove(_ own: LocalJob, _ settings: Settings) -> Bool

    /// The hand-over that this leader should make now, if any. It is asked at each heartbeat.
    ///
    /// - Parameter candidates: The hosts that could take over. Some may be on probation: they answer
    ///   again, but the decree still marks them as down.
    mutating func move(to candidates: [NodeID], with reports: Reports) -> Move?

    /// Called when this leader has disturbed its job for a move, and stays the leader after all.
    mutating func moveFailed(_ failure: Move.Failure, at now: Instant)
}

/// The order in which a policy wants the hosts to lead.
public protocol HostRanking {
    /// How many groups of better candidates this host lets go first in an election.
    var electionRank: Int { get }

    /// Breaks ties between hosts of the same priority: the lower number goes first.
    var handicap: (NodeID) -> Int { get }

    /// The successor in a hand-over. Of equally good candidates, the first is chosen.
    func best(among candidates: [NodeID]) -> NodeID?

    /// Why `transfer` should not go to this successor without `--force`; nil if it may.
    ///
    /// - Parameters:
    ///   - isNamed: Whether the operator has chosen the successor.
    ///   - rivals: All hosts that could lead now.
    ///   - mayWait: Whether the command may still be tried again.
    func objection(to successor: NodeID, isNamed: Bool, rivals: [NodeID], mayWait: Bool) -> Refused?
}

/// A hand-over that a leader makes without a command.
public struct Move: Hashable, Sendable {
    public enum Failure: Sendable {
        case jobDidNotStop
        case successorDidNotAnswer(Move)
        case successorBecameUnready(Move)
        case successorWentDown(Move)
    }

    public let successor: NodeID
    public let reason: MoveReason
    /// Whether only the other voters can reach the successor; see `IndirectMoves`.
    package var isIndirect = false

    public init(successor: NodeID, reason: MoveReason) {
        self.successor = successor
        self.reason = reason
    }
}
