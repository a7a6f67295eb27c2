// SPDX-License-Identifier: Apache-2.0

import Election
import GoldenFile
import Paxos
import Testing

@Suite("the first decree of a recovered cluster")
struct RootDecreeTests {
    private let decided = Self.decree(7, epoch: 4)

    private static func decree(_ slot: Slot, epoch: UInt64) -> Decree {
        var state = ThreeVoters.decree(slot, leader: ThreeVoters.n2).state
        state.epoch = epoch
        return Decree(state, digest: ToyDigest.self)
    }

    private func record(_ node: NodeID = ThreeVoters.n1) -> Record {
        Record(
            id: RecordID(9),
            node: node,
            origin: .join,
            decided: decided,
            promised: Ballot(round: 12, owner: ThreeVoters.n2),
            accepted: Proposal(
                ballot: Ballot(round: 12, owner: ThreeVoters.n2),
                value: Self.decree(8, epoch: 5)
            ),
            maxLease: .milliseconds(500)
        )
    }

    private func root(
        _ kept: [String] = ["n1", "n3"],
        wallClock: UInt64 = 0
    ) throws -> ClusterState {
        try record().root(keeping: kept, after: decided, wallClock: wallClock)
    }

    @Test(
        "only the survivor votes, and the members that are kept are down until they return"
    )
    func members() throws {
        let state = try root()
        #expect(state.voters == [ThreeVoters.n1] && state.leader == ThreeVoters.n1)
        #expect(state.members.map(\.id) == [ThreeVoters.n1, ThreeVoters.n3])
        #expect(state.members[1].role == .observer && state.members[1].asked == .voter)
        #expect(!state.members[1].isUp && state.members[0].isUp)
        #expect(state.objection == nil)
        #expect(state.slot == 8 && state.previous == decided.id)
        #expect(state.cause == .recovered && state.initiator == .member("n1"))
    }

    @Test("a survivor that could not lead may lead the new cluster")
    func witness() throws {
        var state = decided.state
        state.members[0].role = .witness
        state.members[0].priority = 0
        state.members[0].isDrained = true
        let decree = Decree(state, digest: ToyDigest.self)
        let root = try record().root(keeping: [], after: decree, wallClock: 0)
        #expect(root.members.count == 1 && root.members[0].mayLead)
    }

    @Test("only a witness waits for its role, also after a second recovery")
    func waitingWitness() throws {
        #expect(try root().members[0].asked == nil)
        var state = decided.state
        state.members[0].role = .witness
        for _ in 0..<2 {
            let decree = Decree(state, digest: ToyDigest.self)
            state = try record().root(keeping: [], after: decree, wallClock: 0)
            #expect(state.members[0].role == .voter && state.members[0].asked == .witness)
        }
    }

    @Test("its name is its own digest, and its epoch is above every earlier one")
    func identity() throws {
        let one = Decree(try root(wallClock: 0), digest: ToyDigest.self)
        let other = Decree(try root(wallClock: 2 << 21), digest: ToyDigest.self)
        #expect(one.cluster == one.id && other.cluster == other.id)
        #expect(one.cluster != decided.cluster && one.cluster != other.cluster)
        #expect(one.epoch == 1 << 32 && other.state.generation == 2)
        let again = try record().root(
            keeping: [],
            after: Self.decree(9, epoch: 65_536 << 32 + 7),
            wallClock: 0
        )
        #expect(again.epoch == 65_537 << 32)
    }

    @Test(
        "of two recoveries that know nothing of each other, the later one has the higher epoch",
        arguments: [0, 857_000 << 32 + 7] as [UInt64]
    )
    func laterIsHigher(known: UInt64) throws {
        let start: UInt64 = 857_000 << 21
        let times: [UInt64] = [0, 1, 1000, 1 << 21 - 1, 1 << 21, 1 << 21 + 1, 1 << 22, 1 << 40]
        let epochs = try times.map { time in
            let decree = Self.decree(7, epoch: known + 4)
            return try record().root(keeping: [], after: decree, wallClock: start + time).epoch
        }
        #expect(zip(epochs, epochs.dropFirst()).allSatisfy { $0 + 512 <= $1 })
        #expect(epochs.allSatisfy { $0 >> 32 > known >> 32 && $0 < 1 << 53 })
    }

    @Test("promises and grants still bind the survivor, accepted proposals do not")
    func memory() throws {
        let root = Decree(try root(), digest: ToyDigest.self)
        let after = record().recovered(by: root)
        #expect(after.decided == root && after.accepted == nil)
        #expect(after.promised == record().promised && after.maxLease == .milliseconds(500))
        #expect(after.node == ThreeVoters.n1)
    }

    @Test("only members can be kept, and only a member can recover")
    func refused() {
        #expect(throws: RecoveryDecreeError.unknownMember("n9", members: ["n1", "n2", "n3"])) {
            try root(["n9"])
        }
        #expect(
            "\(RecoveryDecreeError.survivorIsNotMember("n4"))"
                == "n4 is not a member by the newest decree that it knows; recover on a host that is one"
        )
        #expect(throws: RecoveryDecreeError.survivorIsNotMember("n4")) {
            try record(ThreeVoters.nodes[3]).root(keeping: [], after: decided, wallClock: 0)
        }
    }

    @Test("a release that does not speak the cluster's version recovers nothing")
    func speaksOther() throws {
        #expect(
            "\(RecoveryDecreeError.speaksOther("n1", version: 1))"
                == "the cluster speaks protocol version 1, and the release of electd on n1 does not; "
                + "install one that does"
        )
        #expect(throws: RecoveryDecreeError.speaksOther("n1", version: 1)) {
            try record().root(keeping: [], after: decided, wallClock: 0, speaking: 2...3)
        }
    }

    @Test("the new epoch is above that of a proposal that the survivor has accepted")
    func accepted() throws {
        var record = record()
        let ballot = Ballot(round: 12, owner: ThreeVoters.n2)
        record.accepted = Proposal(ballot: ballot, value: Self.decree(8, epoch: 3 << 32 + 1))
        let root = try record.root(keeping: [], after: decided, wallClock: 0)
        #expect(root.epoch == 4 << 32)
    }
}
