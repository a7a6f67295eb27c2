// SPDX-License-Identifier: Apache-2.0

import Election
import Paxos

/// The run that leads to the first state of a `ReplicaWorld`. It is not searched: messages arrive
/// in order and without delay, except for those that the starting point holds back.
struct SetupRun<Implementation: ReplicaProtocol> {
    private typealias Host = ReplicaHost<Implementation>

    /// A generous limit, beyond which the hosts are taken to exchange messages forever.
    private static var factCountMax: Int { 1000 }

    private(set) var hosts: [ReplicaHost<Implementation>]
    /// What the search begins with, which includes the messages that may still arrive.
    private(set) var facts: [ReplicaFact] = []
    private(set) var tick = 0
    private(set) var violation: Violation?
    /// The facts before this position have been delivered or skipped.
    private var deliveredCount = 0
    /// Blank hosts only greet each other, because their election is what the search is about.
    private let isBlank: Bool

    init(to world: ReplicaWorld) {
        isBlank = world.start == .blank
        hosts = ReplicaNodes.indices.map { Self.makeHost($0, in: world) }
        for host in hosts.indices { handle(.event(.start), on: host) }
        runUntilQuiet(among: hosts.indices)
        if world.start == .oneGrantExpired { letLastGrantExpire() }
        forgetDeliveredMessages()
        takeLastSteps(to: world.start)
        for host in hosts.indices { hosts[host].syncsSeparately = world.syncsSeparately }
    }

    private static func makeHost(_ index: Int, in world: ReplicaWorld) -> Host {
        let record: Record =
            if world.start == .blank {
                ReplicaNodes.blankRecord(of: index)
            } else {
                ReplicaNodes.bootstrappedRecord(of: index)
            }
        return Host(
            index: index,
            disk: record,
            clockBound: world.clockBound,
            command: world.command
        )
    }

    /// The messages of these steps stay among the facts, so the search may deliver them again.
    private mutating func takeLastSteps(to start: ReplicaWorld.Start) {
        switch start {
        case .blank, .leading, .oneGrantExpired: break
        case .leaseExpired: tick += ReplicaNodes.ticksPerLease
        case .commandDone:
            handle(.event(.command), on: ReplicaNodes.firstLeader)
            runUntilQuiet(among: hosts.indices)
        case .commandAccepted:
            handle(.event(.command), on: ReplicaNodes.firstLeader)
            deliverRequestsOfLeader()
            tick += ReplicaNodes.ticksPerLease
        }
    }

    /// Lets a lease pass in which the last host receives nothing.
    private mutating func letLastGrantExpire() {
        for _ in 0..<ReplicaNodes.ticksPerLease {
            tick += 1
            runUntilQuiet(among: hosts.indices.dropLast())
        }
    }

    /// Delivers the leader's new messages, but not the replies to them.
    private mutating func deliverRequestsOfLeader() {
        for fact in facts[deliveredCount...] {
            guard case .sent(_, ReplicaNodes.firstLeader, let recipient, _) = fact else { continue }
            handle(.message(fact), on: recipient)
        }
    }

    /// Drops the messages so far, delivered or skipped, so that the search does not repeat them.
    /// Blank hosts keep all but their greetings.
    private mutating func forgetDeliveredMessages() {
        facts = facts.filter { !isDeliveredDuringSetup($0) }
        deliveredCount = facts.count
    }

    private func isDeliveredDuringSetup(_ fact: ReplicaFact) -> Bool {
        guard case .sent(let message, _, _, _) = fact else { return false }
        return !isBlank || message.isHello
    }

    /// Handles the deadlines of some hosts and the messages between them, until there are no more.
    private mutating func runUntilQuiet(among active: Range<Int>) {
        while true {
            let hadDeadline = handleDeadlines(of: active)
            let hadMessage = deliverMessages(among: active)
            precondition(facts.count < Self.factCountMax, "the hosts never come to rest: \(facts)")
            guard hadDeadline || hadMessage else { return }
        }
    }

    /// Handles the deadlines that are due, unless the hosts are blank. Returns whether there were
    /// any.
    private mutating func handleDeadlines(of active: Range<Int>) -> Bool {
        guard !isBlank else { return false }
        var hadDeadline = false
        for host in active where hosts[host].possibleEvents(at: tick).contains(.deadline) {
            handle(.event(.deadline), on: host)
            hadDeadline = true
        }
        return hadDeadline
    }

    /// Delivers the new messages between these hosts, and their replies. Returns whether there were any.
    private mutating func deliverMessages(among active: Range<Int>) -> Bool {
        var hadMessage = false
        while deliveredCount < facts.count {
            let fact = facts[deliveredCount]
            deliveredCount += 1
            guard case .sent(_, let sender, let recipient, _) = fact else { continue }
            let isAmongActive = active.contains(sender) && active.contains(recipient)
            guard isAmongActive, isDeliveredDuringSetup(fact) else { continue }
            handle(.message(fact), on: recipient)
            hadMessage = true
        }
        return hadMessage
    }

    private mutating func handle(_ input: ParticipantInput<Host>, on host: Int) {
        let reaction = hosts[host].handle(input, at: tick)
        violation = violation ?? reaction.violation
        for fact in reaction.facts where !facts.contains(fact) { facts.append(fact) }
    }
}
