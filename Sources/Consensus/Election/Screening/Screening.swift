// SPDX-License-Identifier: Apache-2.0

import ElectTypes
import Paxos

/// Decides which messages of its own cluster a host believes.
///
/// It distrusts two kinds of senders. A *copy* is one of two running hosts with the same identity,
/// and its votes and requests do not count (R23, copies and old images). A *stranger* has the
/// cluster key, but is not a member by this host's newest decree (R27, strangers). It may ask for
/// things, and give up its own ballot. Anything else that it says is dropped, except for two things
/// that are put aside here, because the stranger may be a member by a decree that this host has
/// missed:
///
///     a newer decree         is learned if this host then has no leader for two leases
///     a rolled-back disk     is believed when this host learns that the sender is a member
///
/// This protects a working cluster from accidents. It cannot stop a hostile host; see SECURITY.md.
struct Screening: Hashable, Sendable {
    /// What this host knows about the sender of a message.
    struct Sender {
        let id: NodeID
        let isStranger: Bool
        let isCopied: Bool
        /// Whether this leader has accepted the sender's request to join.
        let isJoiner: Bool
        /// Whether this host leads, and the sender has shown a later decree all the same.
        let isAheadOfLeader: Bool
        /// The highest slot that the sender's messages have carried.
        let shownSlot: Slot
    }

    enum Verdict {
        case deliver
        case ignore
        /// The sender waits for an answer, and is told that a copy of it is running.
        case refuseCopy
        case refuseJoin(reason: String)
    }

    /// A stranger's decree, which waits while the members may still produce a leader.
    private struct DeferredDecree: Hashable, Sendable {
        let decree: Decree
        let sender: NodeID
        let due: Instant
    }

    /// A stranger's report that this host's disk was rolled back.
    private struct DeferredReport: Hashable, Sendable {
        let event: Event
        let sender: NodeID
        /// The slot of the stranger's decree, which must be the one that makes it a member.
        let slot: Slot

        /// Whether this host has reached the sender's slot, and still does not list it. The report
        /// then comes from a copy of the cluster, and must not count if its sender joins later.
        func isRefuted(by decree: Decree) -> Bool {
            slot <= decree.slot && decree.state.member(sender) == nil
        }
    }

    private var deferredDecree: DeferredDecree?
    /// At most one for each `Peer`.
    private var deferredReports: [DeferredReport] = []

    // The verdict on a message.

    mutating func screen(_ message: Message, from sender: Sender, core: SafetyCore, at now: Instant)
        -> Verdict
    {
        let body = message.body
        if sender.isStranger {
            if case .decided(let decree) = body { putAside(decree, from: sender.id, core, at: now) }
            guard sender.maySendAsStranger(body) else { return .ignore }
            // Such a decree can only come from a copy of the cluster. Once its host was a member,
            // everyone would believe it.
            if case .join = body, sender.isAheadOfLeader {
                return .refuseJoin(reason: Self.adviceForHostAhead(sender.id))
            }
        }
        // Even a copy may greet, because that is how copies are told apart.
        if case .hello = body { return .deliver }
        if sender.isCopied, !body.isDecided { return body.wantsAnswer ? .refuseCopy : .ignore }
        // Later messages have overtaken this request, so the node may have joined and left since.
        // If it still wants to join, it asks again.
        if case .join = body, message.slot < sender.shownSlot { return .ignore }
        // Once the cluster exists, a node without a decree may only canvass.
        if message.cluster == nil, core.learner.decided != nil, !body.isCanvass { return .ignore }
        return .deliver
    }

    private static func adviceForHostAhead(_ node: NodeID) -> String {
        "\(node) knows a later state of the cluster than its leader, probably from a copy of "
            + "this cluster; run \(command: "electctl leave") on \(node), and join it again"
    }

    // A stranger's decree.

    var holdsDecree: Bool { deferredDecree != nil }

    /// When `takeDueDecree` must be called.
    var deadline: Instant { deferredDecree?.due ?? .never }

    /// Keeps the first decree that could be learned. A repetition must not restart the wait.
    private mutating func putAside(
        _ decree: Decree,
        from node: NodeID,
        _ core: SafetyCore,
        at now: Instant
    ) {
        guard deferredDecree == nil, let lease = core.learner.decided?.state.settings.lease,
            (try? core.checkMayLearn(decree)) != nil
        else { return }
        let wait: TimeSpan = max(lease * 2, .milliseconds(1000))
        deferredDecree = DeferredDecree(decree: decree, sender: node, due: now + wait)
    }

    /// Returns the stranger's decree when it is time to learn it. However, it is dropped if there is
    /// a leader, which would know it.
    mutating func takeDueDecree(after slot: Slot, isLed: Bool, at now: Instant)
        -> (decree: Decree, sender: NodeID)?
    {
        guard let deferred = deferredDecree else { return nil }
        if isLed || deferred.decree.slot <= slot {
            deferredDecree = nil
        } else if deferred.due <= now {
            deferredDecree = nil
            return (deferred.decree, deferred.sender)
        }
        return nil
    }

    // A stranger's report that this host's disk was rolled back.

    /// Keeps the report of a stranger that has shown this slot, in place of its earlier one.
    mutating func putAside(_ event: Event, from node: NodeID, showing slot: Slot, by newest: Decree)
    {
        forget(node)
        let report = DeferredReport(event: event, sender: node, slot: slot)
        if !report.isRefuted(by: newest) { deferredReports.append(report) }
    }

    func rollbackReport(from node: NodeID) -> Event? {
        deferredReports.first { $0.sender == node }?.event
    }

    mutating func decided(_ decree: Decree) {
        deferredReports.removeAll { $0.isRefuted(by: decree) }
    }

    mutating func forget(_ node: NodeID) { deferredReports.removeAll { $0.sender == node } }
}

extension Screening.Sender {
    /// There is no default case, so that a new kind of message needs a decision here.
    fileprivate func maySendAsStranger(_ body: Message.Body) -> Bool {
        switch body {
        case .hello, .canvass, .ask, .join: return true
        // A host that is to replace a member answers heartbeats first.
        case .ack: return isJoiner
        // A leader that has removed itself sends the decree first, and then its Release.
        case .release(let release): return release.ballot.owner == id
        case .canvassReply, .prepare, .promise, .accept, .accepted, .heartbeat, .decided, .refuse,
            .answer, .joinAnswer, .inventory, .inventoryAck:
            return false
        }
    }
}

extension Message.Body {
    fileprivate var isDecided: Bool {
        if case .decided = self { true } else { false }
    }

    fileprivate var isCanvass: Bool {
        if case .canvass = self { true } else { false }
    }

    fileprivate var wantsAnswer: Bool {
        switch self {
        case .canvass, .prepare, .accept, .heartbeat, .ask, .join: true
        default: false
        }
    }
}
