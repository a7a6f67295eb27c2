// SPDX-License-Identifier: Apache-2.0

internal import ElectTypes
internal import Election
internal import Paxos
internal import StateStore
internal import Wire

/// Wraps the replica and caches its answer to "who leads?", which programs may request 100,000
/// times a second. The answer changes only when the replica takes a step or the lease expires.
struct CachedReplica: ~Copyable {
    private var replica: Replica<SHA256Digest>
    private var cached: Answer?

    init(_ replica: consuming Replica<SHA256Digest>) { self.replica = replica }

    mutating func step(_ input: Input, at now: Instant) -> Effects {
        cached = nil
        return replica.step(input, at: now)
    }

    /// The replica's answer, from the cache while that is valid. `now` must not go back between two
    /// calls.
    mutating func answer(at now: Instant) -> Answer {
        if let cached, cached.standing == .unsure || now < cached.validUntil { return cached }
        let answer = replica.answer(at: now)
        cached = answer
        return answer
    }

    var deadline: Instant? { replica.deadline }
    var renewedAt: Instant { replica.renewedAt }
    var patchBases: [PatchBase] { replica.patchBases }
    var sendsHeartbeats: Bool { replica.sendsHeartbeats }
    var runsJobs: Bool { replica.runsJobs }
    var unreadyMembers: [NodeID] { replica.unreadyMembers }
    var membersWithoutJob: [NodeID] { replica.membersWithoutJob }
    var unitDifferences: [UnitDifference] { replica.unitDifferences }
    var missingVirtualIP: String? { replica.missingVirtualIP }
    var missingService: String? { replica.missingService }
    var heardTimerRuns: [Inventory.Item] { replica.heardItems(of: .timers) }
    var jobMemory: JobMemory? { replica.jobMemory }
    var outlived: [NodeID] { replica.outlived }
    var hasAskedToLeave: Bool { replica.hasAskedToLeave }
    func electionFacts(at now: Instant) -> ElectionFacts { replica.electionFacts(at: now) }
    func jobState(at now: Instant) -> JobState? { replica.jobState(at: now) }
    func view(at now: Instant) -> View { replica.view(at: now) }
    func mayRestart(at now: Instant) -> Bool { replica.mayRestart(at: now) }
}
