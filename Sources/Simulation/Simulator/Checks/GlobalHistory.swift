// SPDX-License-Identifier: Apache-2.0

import Election
import Paxos

/// The true history of a cluster, which no host can know. A decree is chosen as soon as a majority
/// has it on disk under one ballot (R12, chosen), and that is before any host learns of it.
struct GlobalHistory {
    /// A proposal, and the voters that have accepted it.
    struct Vote {
        let ballot: Ballot
        let decree: Decree
        var voters: [NodeID] = []
    }

    // Where the cluster comes from. The first cluster has no root or parent, and begins in slot 1.
    /// The decree of the recovery that began this cluster.
    let root: Decree?
    /// The index in `World.histories` of the cluster from which this one was recovered.
    let parent: Int?
    private let firstSlot: Slot

    // Decrees.
    private(set) var chosen: [Decree] = []
    private var proposals: [DecreeID: Decree] = [:]
    private var votesBySlot: [Slot: [Vote]] = [:]
    /// The highest slot that any message has shown as decided.
    var announcedSlot: Slot = 0

    // The founding.
    /// The identities in the Prepare of each ballot for the first decree.
    var foundersByBallot: [Ballot: [NodeID]] = [:]
    /// The listed hosts that kept their first identities until one of them had a decree on disk; nil
    /// before that.
    var steadyFounders: [NodeID]?

    // What each node has said and done.
    /// The highest ballot under which the node has promised, accepted or granted.
    var promisedBallots = NodeTable<Ballot>()
    /// The highest ballot that the node has taken as a proposer.
    var takenBallots = NodeTable<Ballot>()
    /// The highest of its own ballots that the node has released.
    var releasedBallots = NodeTable<Ballot>()
    /// The newest slot that the node has had on disk.
    var storedSlots = NodeTable<Slot>()
    /// The newest decree that the node has shown on its lease page.
    var publications = NodeTable<(slot: Slot, epoch: UInt64)>()
    /// The nodes that have sent messages in this cluster. Only recovered clusters record them.
    var senders: Set<NodeID> = []

    // What applications have seen.
    var leadersByEpoch: [UInt64: NodeID] = [:]
    /// The newest write that the cluster's `FencedRegister` has accepted.
    var lastWrite: FencedWrite?

    init() {
        root = nil
        parent = nil
        firstSlot = 1
    }

    init(root: Decree, parent: Int) {
        self.root = root
        self.parent = parent
        firstSlot = root.slot
        chosen = [root]
    }

    var newest: Decree? { chosen.last }

    /// The slot of the newest decree; zero before the first decree.
    var highestSlot: Slot { firstSlot + Slot(chosen.count) - 1 }

    /// The epoch of the newest decree; zero before the first decree.
    var epoch: UInt64 { newest?.epoch ?? 0 }

    func chosen(_ slot: Slot) -> Decree? {
        slot >= firstSlot && slot <= highestSlot ? chosen[Int(slot - firstSlot)] : nil
    }

    /// Whether the newest decree could grow by so many bytes.
    func hasRoom(for byteCount: Int, within limits: Limits) -> Bool {
        (newest?.bytes.count ?? 0) + byteCount <= limits.decreeSizeBudget
    }

    /// The decree that has removed a node; nil if the node never was a member or still is one.
    func removal(of node: NodeID) -> Decree? {
        chosen.last { $0.state.member(node) != nil }.flatMap { chosen($0.slot + 1) }
    }

    func wasProposed(_ id: DecreeID) -> Bool { proposals[id] != nil }

    func votes(in slot: Slot) -> [Vote] { votesBySlot[slot] ?? [] }

    func highestVote(of node: NodeID, in slot: Slot, below ballot: Ballot) -> Ballot? {
        let olderVotes = votes(in: slot).filter { $0.ballot < ballot && $0.voters.contains(node) }
        return olderVotes.map(\.ballot).max()
    }

    mutating func recordProposal(_ decree: Decree) {
        if !wasProposed(decree.id) { proposals[decree.id] = decree }
    }

    /// Records that a node has accepted a proposal, which may make it chosen. Returns the property
    /// that this vote breaks, if any.
    mutating func recordVote(of node: NodeID, for id: DecreeID, slot: Slot, ballot: Ballot)
        -> Finding?
    {
        guard let decree = proposals[id] else {
            return Finding(.chosenNeverChanges, "\(node) accepted a decree that no host proposed")
        }
        guard let voters = addVoter(node, to: decree, slot: slot, ballot: ballot) else {
            return nil
        }
        // The voters of the previous decree choose each decree, except that the first one names its
        // own.
        let isFirstDecree = root == nil && slot == firstSlot
        guard let quorum = isFirstDecree ? decree.quorum : chosen(slot - 1)?.quorum else {
            return Finding(
                .slotsInOrder,
                "\(node) accepted in slot \(slot), and slot \(slot - 1) is not chosen"
            )
        }
        guard quorum.contains(node) else {
            return Finding(
                .observersNeverCount,
                "\(node) accepted in slot \(slot) and has no vote there"
            )
        }
        return quorum.isMet(where: voters.contains) ? choose(decree) : nil
    }

    /// Returns all voters of the proposal, or nil if the node was already among them.
    private mutating func addVoter(_ node: NodeID, to decree: Decree, slot: Slot, ballot: Ballot)
        -> [NodeID]?
    {
        var votes = votes(in: slot)
        let index =
            votes.firstIndex { $0.ballot == ballot && $0.decree.id == decree.id } ?? votes.endIndex
        if index == votes.endIndex { votes.append(Vote(ballot: ballot, decree: decree)) }
        guard !votes[index].voters.contains(node) else { return nil }
        votes[index].voters.append(node)
        votesBySlot[slot] = votes
        return votes[index].voters
    }

    /// Appends a decree that a majority has accepted, unless its slot is already chosen or it does
    /// not follow the previous decree. Returns the property that it breaks, if any.
    private mutating func choose(_ decree: Decree) -> Finding? {
        if let existing = chosen(decree.slot) {
            guard existing.id != decree.id else { return nil }
            return Finding(
                .chosenNeverChanges,
                "slot \(decree.slot) had \(existing.synopsis) and now has \(decree.synopsis)"
            )
        }
        if let previous = chosen(decree.slot - 1) {
            guard decree.state.previous == previous.id else {
                return Finding(
                    .slotsInOrder,
                    "slot \(decree.slot) does not follow the chosen decree"
                )
            }
            let expectedEpoch =
                decree.leader == previous.leader ? previous.epoch : previous.epoch + 1
            guard decree.epoch == expectedEpoch else {
                return Finding(
                    .epochsNeverGoBack,
                    "epoch \(previous.epoch) of \(previous.leader) is followed by "
                        + "\(decree.epoch) of \(decree.leader)"
                )
            }
        }
        chosen.append(decree)
        return nil
    }
}

extension Decree {
    /// Names the decree in the detail of a violation.
    var synopsis: String { "\(id) (leader \(leader), epoch \(epoch))" }
}
