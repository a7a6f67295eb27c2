// SPDX-License-Identifier: Apache-2.0

public import JobTypes
public import Paxos

/// The election alone: all hosts are equally good, and a leader hands over only when it is told to.
public struct NoPolicy: LeaderPolicy, HostRanking {
    public init() {}

    public func ranking(of _: Reports) -> any HostRanking { NoPolicy() }
    public func start(from _: String, keepsLease _: Bool, with _: Reports) {}
    public func update(with _: Reports) {}
    public func observe(_: JobState, on _: NodeID, at _: Instant) {}
    public func considersMove(_: LocalJob, _: Settings) -> Bool { false }
    public func move(to _: [NodeID], with _: Reports) -> Move? { nil }
    public func moveFailed(_: Move.Failure, at _: Instant) {}

    public var electionRank: Int { 0 }
    public var handicap: (NodeID) -> Int { Succession.noHandicap }
    public func best(among candidates: [NodeID]) -> NodeID? { candidates.first }

    public func objection(to _: NodeID, isNamed _: Bool, rivals _: [NodeID], mayWait _: Bool)
        -> Refused?
    { nil }
}
