// SPDX-License-Identifier: Apache-2.0

import GoldenFile
import Paxos

@testable import Election

/// A message between two hosts, which are given by their numbers.
struct Packet {
    let from: Int
    let to: Int
    let body: Message.Body
}

/// A `SafetyCore` with a disk, a clock and a lease page. This type keeps the five duties that head
/// `SafetyCore.swift`, and does nothing else: it never takes a step by itself.
struct CoreHost: CustomStringConvertible {
    /// The identities of the hosts, by their numbers.
    static let nodes = (0..<5).map { node("h\($0)", $0 + 1) }

    let number: Int
    var core = SafetyCore()
    var now = Instant.zero
    private(set) var isUp = false

    private(set) var disk: Record
    /// The write that is under way, which a crash loses.
    private(set) var writing: Record?

    /// What programs read. It outlives a crash of the process, but not a reboot.
    private(set) var page = Answer.unsure
    /// Until when a deleted page says `leader` to the programs that still have it mapped.
    private var lostPageEnd = Instant.zero
    /// The newest decree that this host has acted on, by sending, writing or publishing anything.
    private(set) var actedOn: Decree?

    /// The messages that wait for a write.
    private(set) var held: [(packet: Packet, after: RecordID)] = []
    /// The messages that have left, including those to this host itself.
    private var sent: [Packet] = []

    init(_ number: Int, origin: Origin = .join, decided: Decree? = nil) {
        self.number = number
        disk = Record(node: Self.nodes[number], origin: origin, decided: decided)
    }

    var id: NodeID { disk.node }
    var decided: Decree? { core.learner.decided }

    /// Whether the core says that this host leads.
    var hasLease: Bool { core.leaseEnd(limit: nil, at: now) != nil }
    /// Whether anything says that this host leads, even the page of a process that has crashed.
    var leads: Bool { max(page.validUntil, lostPageEnd) > now || hasLease }

    var description: String {
        "\(id): decree \(core.learner.slot), promised \(core.voter.promised), "
            + "on disk \(disk.promised), holds \(core.ballots.map(\.ballot))"
            + (leads ? ", leads" : "")
    }

    // The process.

    /// Duty 5: starts from the disk, and inherits only a lease by the decree that is on the disk.
    mutating func start(mayInherit: Bool = true) {
        let inherits = mayInherit && page.decree == disk.decided
        disk.id = RecordID(disk.id.number + 1)
        core = SafetyCore(
            disk,
            inheritedLease: inherits ? page.validUntil : nil,
            lostPageEndsBy: lostPageEnd,
            clocks: .slewed,
            digest: ToyDigest.self,
            at: now
        )
        isUp = true
    }

    mutating func crash() {
        isUp = false
        core = SafetyCore()
        writing = nil
        held = []
    }

    mutating func reboot() {
        crash()
        page = .unsure
        lostPageEnd = .zero
        now = .zero
    }

    /// Deletes the page of a process that has crashed, so that no later run can withdraw it.
    mutating func losePage() {
        lostPageEnd = max(lostPageEnd, page.validUntil)
        page = .unsure
    }

    // The disk. A write has three stages, and a crash may come between any two. Each method returns
    // whether there was anything to do.

    mutating func beginWrite() -> Bool {
        guard let record = core.beginWrite(wasMember: true) else { return false }
        withdrawStaleAnswer()
        writing = record
        return true
    }

    mutating func finishWrite() -> Bool {
        guard let record = writing.take() else { return false }
        disk = record
        return true
    }

    /// Duty 1: reports a write only when it is on disk. The messages that waited for it then leave.
    mutating func reportWrite() -> Bool {
        guard core.recordState.writing?.id == disk.id else { return false }
        core.stored(disk.id)
        let waiting = held
        held = []
        for (packet, after) in waiting { send(packet.body, to: [packet.to], after: after) }
        return true
    }

    // The page.

    mutating func publish(limit: Instant? = nil) -> Bool {
        guard let answer = core.answer(limit: limit, at: now) else { return false }
        withdrawStaleAnswer()
        page = answer
        return true
    }

    /// Duty 4, which is kept as late as it allows: just before anything is sent or written.
    private mutating func withdrawStaleAnswer() {
        if page.exceeds(core.answer(limit: nil, at: now) ?? .unsure) { page = .unsure }
        actedOn = decided
    }

    // Messages.

    /// Duty 3: holds the message back until the write `after` is on disk.
    mutating func send(_ body: Message.Body, to receivers: [Int], after: RecordID? = nil) {
        let packets = receivers.map { Packet(from: number, to: $0, body: body) }
        if let after, after > disk.id {
            held += packets.map { ($0, after) }
        } else {
            withdrawStaleAnswer()
            sent += packets
        }
    }

    mutating func takeSent() -> [Packet] {
        defer { sent = [] }
        return sent
    }

    /// Duties 1 and 2: passes a message to the core, and sends the core's reply.
    mutating func receive(_ packet: Packet, preference: TimeSpan = .zero) throws(SafetyCore
        .Objection)
    {
        let node = Self.nodes[packet.from]
        switch packet.body {
        case .prepare(let request):
            let reply = try core.promise(request, from: node, preference: preference, at: now)
            send(.promise(reply.message), to: [packet.from], after: reply.after)
        case .accept(let request):
            let reply = try core.accept(request, from: node, at: now)
            send(.accepted(reply.message), to: [packet.from], after: reply.after)
        case .heartbeat(let heartbeat):
            let reply = try core.grant(heartbeat, from: node, at: now)
            send(.ack(reply.message), to: [packet.from], after: reply.after)
        case .promise(let reply):
            try core.countPromise(reply.promise, from: node)
        case .accepted(let reply):
            _ = core.countGrant(Grant(reply), from: node, at: now)
            _ = core.countAcceptance(reply, from: node)
        case .ack(let ack):
            _ = core.countGrant(Grant(ack), from: node, at: now)
        case .release(let release):
            core.free(release)
        case .decided(let decree):
            try core.learn(decree)
        default:
            broken("the core never sends \(packet.body)")
        }
    }

    /// A valid successor of this host's newest decree, with the epoch that R13 demands.
    func nextDecree(leader: NodeID, members: [MemberEntry], request: UInt64 = 1) -> Decree {
        let state = ClusterState(
            cluster: decided?.cluster,
            slot: core.learner.slot + 1,
            previous: decided?.id ?? .none,
            epoch: (decided?.epoch ?? 0) + (decided?.leader == leader ? 0 : 1),
            leader: leader,
            name: "test",
            settings: Settings(),
            members: members,
            cause: .settings,
            lastRequest: RequestID(request)
        )
        return Decree(state, digest: ToyDigest.self)
    }
}
