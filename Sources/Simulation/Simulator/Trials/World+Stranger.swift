// SPDX-License-Identifier: Apache-2.0

import Election
import Paxos

// The trial in which a healthy cluster meets a `Stranger`. It needs no property of its own: a host
// that takes the stranger's decree breaks `chosenNeverChanges`, and one that believes its write
// numbers breaks `noFalseAlarm`.

extension World {
    /// One in this many seeds plays the trial. The number is odd, so that some of them have a job.
    private static let seedsPerStranger: UInt64 = 7

    /// Only a cluster that keeps its leader and has several voters is protected. The TLA+ model has
    /// no strangers.
    private var suitsStranger: Bool {
        guard violation == nil, tlaWriter == nil, !hasSeveralClusters, !hasCopiedDisks else {
            return false
        }
        let hasSteadyLinks = plan.profile != .far && plan.profile != .narrow
        return hasSteadyLinks && hostsAgree && history.newest?.quorum.voters.count ?? 0 > 1
    }

    mutating func playStrangerTrial() {
        guard plan.seed.isMultiple(of: Self.seedsPerStranger), suitsStranger,
            let decree = history.newest
        else { return }
        createStranger(inCopyOf: decree)
        // A host without a leader would take the decree after two leases, and at least a second.
        let end = now + max(decree.state.settings.lease * 3, .milliseconds(1500))
        let sessionStarts = hosts.indices.map(localTime)
        while violation == nil, now < end {
            let time = strangerTime
            for envelope in stranger?.takeTurn(at: time) ?? [] {
                deliverFromStranger(envelope, sessionStarts: sessionStarts)
            }
            advance(by: plan.heartbeat)
        }
    }

    /// Keeps a message for the stranger's next turn. Returns false if it is meant for another host.
    mutating func sendToStranger(_ envelope: Envelope, from host: Int) -> Bool {
        guard envelope.to == stranger?.id else { return false }
        let input = Input.received(envelope.message, from: hosts[host].node, session: .zero)
        stranger?.inbox.append(input)
        return true
    }

    /// The stranger's clock shows the true time.
    private var strangerTime: Instant { Instant.zero + (now - Moment.zero) }

    private mutating func createStranger(inCopyOf decree: Decree) {
        var prng = PRNG(seed: plan.seed, stream: .trial)
        let secret = SecretKey(host: hosts.count, incarnation: 0)
        let id = NodeID(name: "stranger", secret: secret, usesRealSessions: false)
        let member = MemberEntry(id: id, role: prng.pick(from: [.voter, .observer]))
        var new = Stranger(member, inCopyOf: decree, seed: prng.next(), at: strangerTime)
        // A stranger that has restarted since has forgotten the write numbers.
        if !prng.one(in: 3) {
            for record in hosts.compactMap(\.record) { new.meetCopy(of: record, at: strangerTime) }
        }
        new.inbox = hosts.map { .connected($0.node) }
        stranger = new
        log(.stranger, "A HOST FROM A COPY OF THE CLUSTER APPEARS")
    }

    private mutating func deliverFromStranger(_ envelope: Envelope, sessionStarts: [Instant]) {
        guard violation == nil, let sender = stranger?.id,
            let host = hosts.firstIndex(where: { $0.node == envelope.to }),
            hosts[host].process?.isResponsive == true
        else { return }
        // A host that was refused admission has no leader, so it would believe the stranger.
        guard history.newest?.state.member(envelope.to) != nil else { return }
        log(.stranger, on: host, "hears the stranger: \(envelope.message)")
        step(host, .received(envelope.message, from: sender, session: sessionStarts[host]))
    }
}
