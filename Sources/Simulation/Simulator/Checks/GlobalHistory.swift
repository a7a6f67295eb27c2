// SPDX-License-Identifier: Apache-2.0

import Election
import Paxos

/// The true history of a cluster, which no host can know. A decree is chosen when a majority has it
/// on disk under one ballot (R12, chosen). That is long before any host knows it.
struct GlobalHistory {
    /// A proposal, and the voters that have accepted it.
    struct Vote {
        let ballot: Ballot
        let decree: Decree
        var voters: [NodeID] = []
    }
    private var votes: [Slot: [Vote]] = [:]
    private var proposed: [DecreeID: Decree] = [:]
    /// The newest write that the fenced register accepted.
    var lastWrite: ClientRequest?
    /// The nodes that have sent messages in this cluster. Only recovered clusters record them.
    var senders: Set<NodeID> = []
    private(set) var chosen: [Decree] = []
    /// The last slot before this cluster: 0, unless a recovery began it.
    private let before: Slot
    /// The decree of the recovery that began this cluster, and the cluster that it left.
    let root: Decree?
    let parent: Int?
    /// The leader of each epoch, by the lease pages.
    private(set) var leaders: [UInt64: NodeID] = [:]
    /// The newest slot that each node has had on disk.
    var stored = NodeTable<Slot>()
    private var published = NodeTable<(slot: Slot, epoch: UInt64)>()
    /// The highest ballot under which each node promised, accepted or granted.
    private var word = NodeTable<Ballot>()
    /// The highest ballot that each node has taken, and the highest that it has released.
    var taken = NodeTable<Ballot>()
    var released = NodeTable<Ballot>()
    /// The highest slot that a message has shown as decided.
    var announced: Slot = 0

    init() {
        before = 0
        root = nil
        parent = nil
    }

    init(root: Decree, parent: Int) {
        before = root.slot - 1
        self.root = root
        self.parent = parent
        chosen = [root]
    }

    var highest: Slot { before + Slot(chosen.count) }

    var newest: Decree? { chosen.last }

    func chosen(_ slot: Slot) -> Decree? {
        slot > before && slot <= highest ? chosen[Int(slot - before) - 1] : nil
    }

    func votes(in slot: Slot) -> [Vote] { votes[slot] ?? [] }

    func highestVote(of node: NodeID, in slot: Slot, below ballot: Ballot) -> Ballot? {
        votes(in: slot).filter { $0.ballot < ballot && $0.voters.contains(node) }.map(\.ballot)
            .max()
    }

    func knows(_ id: DecreeID) -> Bool { proposed[id] != nil }

    mutating func record(_ decree: Decree) {
        if proposed[decree.id] == nil { proposed[decree.id] = decree }
    }

    struct Wrong: Hashable {
        let property: String
        let detail: String

        init(_ property: String, _ detail: String) {
            self.property = property
            self.detail = detail
        }
    }

    mutating func accepted(
        _ node: NodeID,
        _ ballot: Ballot,
        _ slot: Slot,
        _ id: DecreeID
    ) -> Wrong? {
        guard let decree = proposed[id] else {
            return Wrong("chosenNeverChanges", "\(node) accepted a decree that no host proposed")
        }
        var all = votes(in: slot)
        let index = all.firstIndex { $0.ballot == ballot && $0.decree.id == id } ?? all.count
        if index == all.count { all.append(Vote(ballot: ballot, decree: decree)) }
        guard !all[index].voters.contains(node) else { return nil }
        all[index].voters.append(node)
        votes[slot] = all
        let quorum: Quorum
        if slot == 1, root == nil {
            quorum = decree.quorum
        } else if let before = chosen(slot - 1) {
            quorum = before.quorum
        } else {
            return Wrong(
                "slotsInOrder",
                "\(node) accepted in slot \(slot), and slot \(slot - 1) is not chosen"
            )
        }
        guard quorum.contains(node) else {
            return Wrong(
                "observersNeverCount",
                "\(node) accepted in slot \(slot) and has no vote there"
            )
        }
        guard quorum.isMet(where: { all[index].voters.contains($0) }) else { return nil }
        return choose(decree)
    }

    private mutating func choose(_ decree: Decree) -> Wrong? {
        if let before = chosen(decree.slot) {
            if before.id == decree.id { return nil }
            return Wrong(
                "chosenNeverChanges",
                "slot \(decree.slot) had \(Self.text(before)) and now has \(Self.text(decree))"
            )
        }
        if let before = chosen(decree.slot - 1) {
            guard decree.state.previous == before.id else {
                return Wrong(
                    "slotsInOrder",
                    "slot \(decree.slot) does not follow the chosen decree"
                )
            }
            let step: UInt64 = decree.leader == before.leader ? 0 : 1
            guard decree.epoch == before.epoch + step else {
                return Wrong(
                    "epochsNeverGoBack",
                    "epoch \(before.epoch) of \(before.leader) is followed by "
                        + "\(decree.epoch) of \(decree.leader)"
                )
            }
        }
        chosen.append(decree)
        return nil
    }

    static func text(_ decree: Decree) -> String {
        "\(decree.id) (leader \(decree.leader), epoch \(decree.epoch))"
    }

    /// Returns another leader of the same epoch, if there was one.
    mutating func led(_ node: NodeID, epoch: UInt64) -> NodeID? {
        if let before = leaders[epoch] { return before == node ? nil : before }
        leaders[epoch] = node
        return nil
    }

    func shown(_ node: NodeID) -> Slot? { published[node]?.slot }

    /// Returns what the node published before, if that was newer.
    mutating func published(
        _ node: NodeID,
        slot: Slot,
        epoch: UInt64
    ) -> (slot: Slot, epoch: UInt64)? {
        if let before = published[node], before.slot > slot || before.epoch > epoch {
            return before
        }
        published.set((slot, epoch), of: node)
        return nil
    }

    /// Returns the higher ballot of an earlier promise, acceptance or grant.
    mutating func recordPromise(_ node: NodeID, _ ballot: Ballot) -> Ballot? {
        if let before = word[node], before > ballot { return before }
        word.set(ballot, of: node)
        return nil
    }

    func word(of node: NodeID) -> Ballot { word[node] ?? .zero }
}
