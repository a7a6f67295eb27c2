// SPDX-License-Identifier: Apache-2.0

import Config
import Control
import Election
import Linux
import Paxos
import Systemd

extension Event {
    /// The line for the journal.
    ///
    /// - Parameter command: the command that an `answered` event is about, if it is still known.
    func message(on me: NodeID, command: String? = nil) -> String {
        let subject = command.map { "command '\($0)'" } ?? "a command"
        return switch self {
        case .started(let slot, let epoch, _): "started: decree=\(slot) epoch=\(epoch)"
        case .stopped: "stopped: this host neither leads nor votes"
        case .decided(let decree):
            "decided decree=\(decree.slot) leader=\(decree.leader) epoch=\(decree.epoch) "
                + "cause=\(decree.state.cause)"
        case .answered(_, .done(let slot)): "\(subject): done, by decree \(slot)"
        case .answered(_, let outcome): "\(subject): \(outcome.text)"
        case .leads(let epoch): "leader elected: \(me.name) (this host), epoch=\(epoch)"
        case .follows(let leader, let epoch): "leader elected: \(leader.name), epoch=\(epoch)"
        case .ceased(_, .expired): "quorum lost: \(me.name) \(self)"
        case .ceased: "\(me.name) \(self)"
        case .unsure: "leader lost: \(me.name) hears no leader; see \(command: "electctl status")"
        case .canvassing: "\(me.name) asks the other voters for support"
        case .candidacy(let ballot): "\(me.name) is a candidate for leader: ballot=\(ballot)"
        default: description
        }
    }

    /// The name of this event in the field `kind` of a reply of Watch.
    var kind: String { row.kind }

    var priority: Priority { row.priority }

    /// The `MESSAGE_ID` by which the journal's catalog finds the explanation of this event. Each ID
    /// is a fixed random number; see sd-id128(3).
    var messageID: String { row.messageID }

    private var row: (kind: String, priority: Priority, messageID: String) {
        switch self {
        case .started: ("started", .info, "3443308d2f634a48b649342354f1480d")
        case .decided: ("decided", .notice, "fa36fb4575f847fab77534bb079234cb")
        case .canvassing: ("canvassing", .info, "75ae6fdc014544e9b424a5f852edf9b3")
        case .candidacy: ("standing", .info, "d11a9e872a3c411ba8b684563517e7c1")
        case .leads: ("leads", .notice, "bda7e76926124c80b529c0f5ee76ab68")
        case .ceased: ("ceased", .notice, "1fb8278b60c54d6ba6dafbd64b68cd11")
        case .follows: ("follows", .notice, "51d3d76f63664f68a2d4ad331fc21de3")
        case .unsure: ("unsure", .warning, "7139db01988d47d88dd450d0493f29e6")
        case .answered: ("answered", .info, "f5171f4f9074474faeed66dd26aa8387")
        case .stopped: ("stopped", .info, "27d5f7c0e4284bdea119d5e5e0e62e7f")
        case .listsDiffer: ("lists_differ", .warning, "b5571f7482024e9ba2896f80f16b57fe")
        case .foundedBefore: ("founded_before", .warning, "d0190bc39a3696e5f19647dc290a90f2")
        case .notBlank: ("not_blank", .warning, "aa992a48c535410a91de2c123d1f822f")
        case .olderImage: ("older_image", .error, "22da76c18d07407484c863e1077c0ab1")
        case .olderImageOf: ("older_image_of", .error, "65891160bcea6819d017288739901aec")
        case .copied: ("copied", .error, "a8e7d1759bf440689969d2a4dd434688")
        case .removed: ("removed", .warning, "6438e903090049df9a9cd1f83705e6e2")
        case .superseded: ("superseded", .error, "b0e1f6c27d5a4c3e9f48a61d03c7be52")
        case .storageFailed: ("storage_failed", .error, "fea97378f663437dbdad4a7fd7c245bf")
        case .otherCluster: ("other_cluster", .warning, "9ce92846d7c54f0db78050e6f39d605f")
        case .joinRefused: ("join_refused", .warning, "6e26f8c4371a4e00ad19aba444dc2e33")
        case .chosenTwice: ("chosen_twice", .error, "10864424a4e842e0bfa53bdda012cb94")
        case .contradiction: ("contradiction", .warning, "27dee4fd17234bbcafbeaf8a90a894ea")
        case .leaseAdapted: ("lease_adapted", .warning, "fd54a7ef14004bc792028d46258ee7a8")
        }
    }

    var cause: String? {
        switch self {
        case .decided(let decree): decree.state.cause.description
        case .ceased(_, let why): why.code
        case .answered(_, .refused): "refused"
        case .answered(_, .noLeader), .answered(_, .unknown): "no_leader"
        case .answered, .started, .canvassing, .candidacy, .leads, .follows, .unsure, .stopped,
            .listsDiffer, .foundedBefore, .notBlank, .olderImage, .olderImageOf, .copied, .removed,
            .superseded, .storageFailed,
            .otherCluster, .joinRefused, .chosenTwice, .contradiction, .leaseAdapted:
            nil
        }
    }
}

extension Event.Ceased {
    fileprivate var code: String {
        switch self {
        case .expired: "expired"
        case .released, .gaveWay: "released"
        case .succeeded: "succeeded"
        case .votersChanged: "voters_changed"
        case .halted: "halted"
        }
    }
}

extension Event {
    var fields: [JournalField] {
        var fields = [JournalField("MESSAGE_ID", messageID)]
        if let epoch { fields.append(JournalField("ELECTD_EPOCH", String(epoch))) }
        if let slot { fields.append(JournalField("ELECTD_SLOT", String(slot))) }
        if let leader { fields.append(JournalField("ELECTD_LEADER", leader.name)) }
        if let cause { fields.append(JournalField("ELECTD_REASON", cause)) }
        if let peer { fields.append(JournalField("ELECTD_PEER", peer.name)) }
        return fields
    }

    private var epoch: UInt64? {
        switch self {
        case .started(_, let epoch, _), .leads(let epoch), .ceased(let epoch, _),
            .follows(_, let epoch):
            epoch
        case .decided(let decree): decree.epoch
        default: nil
        }
    }

    private var slot: Slot? {
        switch self {
        case .started(let slot, _, _), .canvassing(let slot), .answered(_, .done(let slot)): slot
        case .chosenTwice(_, let slot): slot
        case .decided(let decree): decree.slot
        default: nil
        }
    }

    private var leader: NodeID? {
        switch self {
        case .decided(let decree): decree.leader
        case .follows(let leader, _): leader
        default: nil
        }
    }

    private var peer: NodeID? {
        switch self {
        case .listsDiffer(let node, _, _), .foundedBefore(let node, _, _), .notBlank(let node),
            .olderImage(_, _, let node),
            .olderImageOf(let node, _, _), .copied(let node), .otherCluster(let node),
            .joinRefused(let node, _), .chosenTwice(let node, _),
            .contradiction(let node, _), .superseded(let node):
            node
        default: nil
        }
    }
}
