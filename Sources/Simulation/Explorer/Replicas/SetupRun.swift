// SPDX-License-Identifier: Apache-2.0

import Election
import Paxos

/// The run that leads to the first state of a `ReplicaWorld`. It is not searched: each message arrives
/// once, in order and without delay.
struct SetupRun<Implementation: ReplicaProtocol> {
    private typealias Host = ReplicaHost<Implementation>

    /// A run with more facts than this would never come to rest.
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
        let isBlank = world.start == .blank
        self.isBlank = isBlank
        hosts = ReplicaNodes.indices.map { index in
            let record =
                isBlank
                ? ReplicaNodes.blankRecord(of: index) : ReplicaNodes.bootstrappedRecord(of: index)
            return Host(
                index: index,
                disk: record,
                clockBound: world.clockBound,
                command: world.command
            )
        }
        for host in hosts.indices { handle(.event(.start), on: host) }
        runUntilQuiet(among: hosts.indices)
        if world.start == .oneGrantExpired { letLastGrantExpire() }
        forgetDeliveredMessages()

        switch world.start {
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
        for host in hosts.indices { hosts[host].syncsSeparately = world.syncsSeparately }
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
        var isBusy = true
        while isBusy {
            isBusy = false
            for host in active
            where !isBlank && hosts[host].possibleEvents(at: tick).contains(.deadline) {
                handle(.event(.deadline), on: host)
                isBusy = true
            }
            while deliveredCount < facts.count {
                let fact = facts[deliveredCount]
                deliveredCount += 1
                guard case .sent(_, let sender, let recipient, _) = fact,
                    isDeliveredDuringSetup(fact),
                    active.contains(sender), active.contains(recipient)
                else { continue }
                handle(.message(fact), on: recipient)
                isBusy = true
            }
            precondition(facts.count < Self.factCountMax, "the hosts never come to rest: \(facts)")
        }
    }

    private mutating func handle(_ input: ParticipantInput<Host>, on host: Int) {
        let reaction = hosts[host].handle(input, at: tick)
        violation = violation ?? reaction.violation
        for fact in reaction.facts where !facts.contains(fact) { facts.append(fact) }
    }
}
