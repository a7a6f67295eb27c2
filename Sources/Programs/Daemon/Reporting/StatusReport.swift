// SPDX-License-Identifier: Apache-2.0

import Config
import Control
import Election
import JobTypes
import Linux
import Paxos

/// Caches the parts of the status that are expensive to make. The status is needed several times a
/// second, usually with only a new deadline.
struct StatusReport {
    let name: String
    /// The configured name of the cluster, until a decree has one.
    let clusterName: String
    let bootID: String
    /// Reads the wall clock in Unix seconds. Tests replace it.
    var wallClock = { WallClock.seconds }
    /// The members whose learned address comes first; see `MovedMembers`.
    var movedMembers: [NodeID] = [] { didSet { known = nil } }
    private var last: CachedAnswer?
    private var known: CachedDecree?

    /// The parts of the status that stay the same while an answer is only renewed.
    struct CachedAnswer {
        var key: AnswerKey
        var since: Instant
        /// `since` by the wall clock, in Unix seconds.
        var sinceTime: Int
        var reply: LeaderReply
        /// Why this leader was elected; nil without a leader, because then the reason may change.
        var reason: (code: String, explanation: String)?
    }

    /// The parts of the status that depend only on the decree.
    struct CachedDecree {
        var decree: Decree
        var clusterID: String
        var members: [Member]
        var locks: [LockClaim]
    }

    init(name: String, clusterName: String, bootID: [UInt8]) {
        self.name = name
        self.clusterName = clusterName
        self.bootID = bootID.uuid
    }

    func leader(_ answer: Answer) -> LeaderReply {
        let decree = answer.decree
        let isSure = answer.standing != .unsure
        let leader = isSure ? decree.flatMap { $0.state.member($0.leader) } : nil
        return LeaderReply(
            role: answer.standing.role,
            leader: leader?.id.name,
            leaderAddress: leader.flatMap { addresses(of: $0).first },
            leaderLabels: leader?.userLabels ?? Labels(),
            epoch: decree?.epoch ?? 0,
            decree: decree?.slot ?? 0,
            bootID: bootID,
            validUntil: UInt64(answer.validUntil)
        )
    }

    /// The facts that the replica gives. The caller adds those of the daemon's other parts.
    mutating func facts(_ answer: Answer, _ view: View, at now: Instant) -> StatusFacts {
        // `movedMembers` may have changed the leader's address.
        if known == nil, last?.key == AnswerKey(answer) {
            let reply = leader(answer)
            last?.reply = reply
        }
        var cached = cachedAnswer(answer, at: now)
        cached.reply.validUntil = UInt64(answer.validUntil)
        return StatusFacts(
            name: name,
            clusterName: answer.decree?.state.name ?? clusterName,
            answer: cached,
            agreed: answer.decree.map { facts(of: $0) },
            view: view
        )
    }

    private mutating func cachedAnswer(_ answer: Answer, at now: Instant) -> CachedAnswer {
        let key = AnswerKey(answer)
        if let last, last.key == key {
            // Follow a step of the wall clock. A difference of one second is only rounding.
            let started = wallClock() - Int((now - last.since).wholeSeconds)
            if abs(started - last.sinceTime) > 1 { self.last?.sinceTime = started }
            return self.last ?? last
        }
        let new = CachedAnswer(
            key: key,
            since: now,
            sinceTime: wallClock(),
            reply: leader(answer),
            reason: reason(for: answer)
        )
        last = new
        return new
    }

    private func addresses(of member: MemberEntry) -> [String] {
        guard let learned = member.learnedAddress, movedMembers.contains(member.id) else {
            return member.allAddresses
        }
        return [learned] + member.addresses
    }

    private mutating func facts(of decree: Decree) -> CachedDecree {
        if let known, known.decree === decree { return known }
        let new = CachedDecree(
            decree: decree,
            clusterID: decree.cluster.description,
            members: decree.state.members.map { member in
                var entry = Member(
                    name: member.id.name,
                    role: member.role.onSocket,
                    up: member.isUp,
                    addresses: addresses(of: member),
                    labels: member.userLabels,
                    priority: Int(member.priority),
                    drained: member.isDrained,
                    leader: member.id == decree.leader,
                    reachable: false
                )
                if let asked = member.asked, asked.votes { entry.waitsFor = asked.onSocket }
                return entry
            },
            locks: decree.state.members.flatMap(\.claims)
        )
        known = new
        return new
    }

    private func reason(for answer: Answer) -> (code: String, explanation: String)? {
        guard answer.standing != .unsure, let decree = answer.decree else { return nil }
        let verb = answer.standing == .leader ? "this host leads" : "\(decree.leader) leads"
        let state = decree.state
        let why = state.cause.explained(
            askedBy: state.initiator.memberName ?? "",
            reason: state.reason
        )
        return (
            state.cause.description,
            "\(verb) under epoch \(decree.epoch); decree \(decree.slot): \(why)"
        )
    }
}

extension Status {
    /// The status that a daemon leaves behind when it exits.
    func last(because cause: NoLeaderCause) -> Status {
        var last = self
        last.withdraw(because: cause)
        return last
    }
}

extension [UInt8] {
    /// The bytes formatted like the kernel's boot ID: 8-4-4-4-12 hexadecimal digits.
    var uuid: String {
        enumerated().map { [4, 6, 8, 10].contains($0) ? "-\($1.hex)" : $1.hex }.joined()
    }
}

extension Standing {
    fileprivate var role: Role {
        switch self {
        case .unsure: .unsure
        case .follower: .follower
        case .leader: .leader
        }
    }
}

extension VotingRole {
    var onSocket: MemberRole {
        switch self {
        case .voter: .voter
        case .observer: .observer
        case .witness: .witness
        }
    }
}

extension HistoryEntry {
    /// A clause for the status text that says why the current leader was elected. It is empty
    /// unless later decrees have followed, because the status already explains the newest decree.
    func leaderReasonClause(to answer: LeaderReply) -> String {
        guard answer.role != .unsure, answer.epoch == epoch, answer.decree > decree,
            let known = Cause(name: cause)
        else { return "" }
        return
            "; it leads since decree \(decree): \(known.explained(askedBy: askedBy, reason: reason))"
    }
}

extension Cause {
    /// The cause with its explanation, as in `expired (the lease of the previous leader expired)`.
    fileprivate func explained(askedBy: String, reason: String?) -> String {
        if let reason {
            return self == .transfer ? "\(self) (\(MoveReason(text: reason).displayText))" : reason
        }
        guard !askedBy.isEmpty else { return "\(self) (\(explanation))" }
        return switch self {
        case .transfer: "\(self) (an operator on \(askedBy) moved the leader)"
        case .expired: "\(self) (\(explanation), and an operator on \(askedBy) ended the pause)"
        default: "\(self) (\(explanation))"
        }
    }
}
