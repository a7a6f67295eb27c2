// SPDX-License-Identifier: Apache-2.0

import ElectTypes
public import Paxos

/// Something that happened. Its text is the line in the journal, in `electctl watch`
/// and in test stories.
public enum Event: Hashable, Sendable {
    case started(slot: Slot, epoch: UInt64, promised: Ballot)
    case decided(Decree)
    case canvassing(slot: Slot)
    case candidacy(Ballot)
    case leads(epoch: UInt64)
    case ceased(epoch: UInt64, Ceased)
    case follows(NodeID, epoch: UInt64)
    case unsure
    case answered(RequestID, Outcome)
    /// This host has given up its lease and ballots, and the process may end.
    case stopped
    /// `electctl init` was given different initial members on this node than on this host. `theirs`
    /// is empty if the node has not sent its list of names.
    case listsDiffer(NodeID, theirs: [String], ours: [String])
    /// A host was prepared to create a cluster, but others have created one without it. The host and
    /// the members report this about each other. On that host, `ours` is its initial list. On a
    /// member, `ours` has the names of all members.
    case foundedBefore(NodeID, theirs: [String], ours: [String])
    case notBlank(NodeID)
    case olderImage(told: UInt64, own: UInt64, by: NodeID)
    case olderImageOf(NodeID, told: UInt64, own: UInt64)
    /// Two hosts are running with this node's identity, and this host may be one of them
    /// (R23b, copies and old images).
    case copied(NodeID)
    /// This host is no longer a member. If it was a voter, a majority of the new voters has that
    /// decree on disk (R22, leaving).
    case removed
    /// This host has stopped voting, because `electctl recover` was run on another voter and
    /// created a cluster that replaces this one (R25, recovery).
    case superseded(by: NodeID)
    case storageFailed
    /// A node of another cluster has this cluster's key.
    case otherCluster(NodeID)
    /// A request to join was refused, for the given reason. Both the leader and the refused host
    /// report this, and each names the other. Before the first decree, the event names a founder
    /// that has no protocol version in common with another founder.
    case joinRefused(NodeID, String)
    /// Two different decrees were chosen in one slot, which must never happen. This host continues
    /// from the decree of the node.
    case chosenTwice(NodeID, slot: Slot)
    case contradiction(NodeID, String)
    case leaseAdapted(TimeSpan, set: TimeSpan)

    /// Why a host no longer leads.
    public enum Ceased: Hashable, Sendable {
        case expired
        case released
        case gaveWay
        case succeeded
        case votersChanged
        case halted
    }
}

extension Event: CustomStringConvertible {
    public var description: String {
        switch self {
        case .started(let slot, let epoch, let promised):
            "started: slot=\(slot) epoch=\(epoch) promised=\(promised)"
        case .decided(let decree):
            "decided slot=\(decree.slot) leader=\(decree.leader) epoch=\(decree.epoch) "
                + "cause=\(decree.state.cause)"
        case .canvassing(let slot): "canvassing for slot \(slot)"
        case .candidacy(let ballot): "standing with ballot \(ballot)"
        case .leads(let epoch): "leads: epoch=\(epoch)"
        case .ceased(let epoch, let why): "no longer leads: epoch=\(epoch), \(why.text)"
        case .follows(let leader, let epoch): "follows \(leader): epoch=\(epoch)"
        case .unsure: "unsure: no leader is heard"
        case .answered(_, let outcome): outcome.text
        case .stopped: "stopped: this host holds no ballot and no lease"
        case .listsDiffer(let node, let theirs, let ours):
            "\(node) lists other initial members than this host, "
                + (theirs.isEmpty ? "" : "\(theirs.joined(separator: " ")) and not ")
                + "\(ours.joined(separator: " ")); run \(command: "electctl init") with the same --member "
                + "options on every host, but where the list is wrong, stop electd and remove its "
                + "state directory first"
        case .foundedBefore(let node, let theirs, let ours):
            "\(node) names other members than this host, \(theirs.joined(separator: " ")) and not "
                + "\(ours.joined(separator: " ")); the cluster exists already, and a host that is "
                + "not a member asks to join it"
        case .notBlank(let node):
            "\(node) cannot help to create a cluster: it was not prepared by \(command: "electctl init"), or "
                + "belongs to a cluster already"
        case .olderImage(let told, let own, let node):
            "this host runs on an older image of its disk: \(node) knows of write \(told), the "
                + "record is at \(own); it no longer votes"
        case .olderImageOf(let node, let told, let own):
            "\(node) runs on an older image of its disk: this host knows of its write \(told), its "
                + "record is at \(own); it no longer votes"
        case .copied(let node):
            "two copies of \(node) are running; stop one of them and remove its state directory: "
                + "until then neither is counted"
        case .removed: "removed from the cluster"
        case .superseded(let node):
            "\(node) was recovered without this host, whose cluster has no leader; it no longer votes"
        case .storageFailed:
            "the state directory cannot be written; this host no longer votes, check the disk"
        case .otherCluster(let node):
            "\(node) belongs to another cluster and sends to this host; after a recovery see "
                + "\(command: "electctl doctor"), otherwise check its Join= and the addresses of its members"
        case .joinRefused(let node, let why): "join refused (\(node)): \(why)"
        case .chosenTwice(let node, let slot):
            "two different decrees have the number \(slot), and \(node) continues from another one than "
                + "this host had; look for a state directory that was copied, or restored from a backup"
        case .contradiction(let node, let what): "refused a message from \(node): \(what)"
        case .leaseAdapted(let lease, let set) where lease > set:
            "the lease is \(lease.exactText): no leader could hold the \(set.exactText) that "
                + "were set, because the network or the disks are too slow; see \(command: "electctl timing")"
        case .leaseAdapted(let lease, _): "the lease is \(lease.exactText), as it was set"
        }
    }
}

extension Event.Ceased {
    fileprivate var text: String {
        switch self {
        case .expired: "the lease expired"
        case .released: "given up"
        case .gaveWay: "the job is down here, and only the other voters can reach a standby"
        case .succeeded: "another leader was chosen"
        case .votersChanged: "the voters changed, and the new ones are asked"
        case .halted: "this host no longer votes"
        }
    }
}

extension Outcome {
    public var text: String {
        switch self {
        case .done(let slot): "done: slot=\(slot)"
        case .refused(let why), .postponed(let why): "refused: \(why)"
        case .noLeader: "not done: no leader is known"
        case .unknown: "outcome unknown: no leader has confirmed or refused the command"
        }
    }
}
