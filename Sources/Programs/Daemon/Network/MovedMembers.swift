// SPDX-License-Identifier: Apache-2.0

internal import Config
internal import Election
internal import Linux
internal import Paxos
internal import Systemd
internal import Wire

/// Finds the members that answer only at their learned address, as after a renumbering. That address
/// is then published first, because applications use the first one.
///
/// A learned address alone does not show a move: it may belong to a NAT router or to a second
/// network, while the listed address still works. So each host probes both from where it stands.
struct MovedMembers {
    private struct Entry {
        var member: MemberEntry
        /// The open probes. A reply may come from any address, so it is matched by the time that it echoes.
        var probes: [(sentAt: Instant, isLearned: Bool)] = []
        var rounds = 0
        /// How often the learned address has answered since a listed one last did. This stays as it
        /// is while the member is silent, so that a reboot does not bring the dead address back.
        var streak = 0
    }

    private var entries: [Entry] = []
    private var lastSentAt = Instant.zero
    private(set) var deadline: Instant?

    /// So many answers in a row make it unlikely that the other probes were merely lost.
    private static let streakNeeded = 5
    /// Bounds the traffic if many members are behind NAT.
    private static let memberLimit = 16
    private static let openProbesLimit = 64
    private static let interval = Span.seconds(1)
    /// The first rounds are quick, because applications may have a dead address meanwhile.
    private static let firstRounds = (count: 15, interval: Span.milliseconds(100))

    var nodes: [NodeID] { entries.filter { $0.streak >= Self.streakNeeded }.map(\.member.id) }

    /// Takes the members of a new decree, and keeps what is known about unchanged addresses.
    mutating func update(_ members: [MemberEntry], at now: Instant) {
        let before = nodes
        let learned = members.filter { $0.learnedAddress != nil && !$0.addresses.isEmpty }
        let votersFirst = learned.filter(\.role.votes) + learned.filter { !$0.role.votes }
        entries = votersFirst.prefix(Self.memberLimit).map { member in
            let known = entries.first {
                $0.member.id == member.id && $0.member.allAddresses == member.allAddresses
            }
            var entry = known ?? Entry(member: member)
            entry.member = member
            return entry
        }
        if nodes != before || entries.contains(where: { $0.rounds == 0 }) { deadline = now }
    }

    /// Begins the next round, and returns its probes. This host needs none for itself.
    ///
    /// - Parameter listens: Whether this host receives at an address; nil if it cannot tell.
    mutating func probes(
        from me: NodeID,
        listens: (String) -> Bool?,
        resolving: (String) -> [SocketAddress],
        at now: Instant
    ) -> [(probe: Probe, node: NodeID, address: SocketAddress)] {
        var probes: [(probe: Probe, node: NodeID, address: SocketAddress)] = []
        for (index, member) in entries.map(\.member).enumerated() {
            entries[index].rounds += 1
            if member.id == me {
                let hasMoved = member.allAddresses.allSatisfy {
                    listens($0) == ($0 == member.learnedAddress)
                }
                entries[index].streak = hasMoved ? Self.streakNeeded : 0
                continue
            }
            for text in member.allAddresses where member.isUp {
                for address in resolving(text) {
                    lastSentAt = max(now, lastSentAt) + Span(nanoseconds: 1)
                    entries[index].probes.append((lastSentAt, text == member.learnedAddress))
                    probes.append(
                        (Probe(sentAt: lastSentAt, requestsMeasurement: false), member.id, address)
                    )
                }
            }
            entries[index].probes = entries[index].probes.suffix(Self.openProbesLimit)
        }
        let isNew = entries.contains { $0.rounds < Self.firstRounds.count }
        deadline = entries.isEmpty ? nil : now + (isNew ? Self.firstRounds.interval : Self.interval)
        return probes
    }

    /// Returns whether this is the reply to one of these probes.
    mutating func markIfAnswered(_ reply: ProbeReply, from node: NodeID) -> Bool {
        guard let index = entries.firstIndex(where: { $0.member.id == node }),
            let probe = entries[index].probes.firstIndex(where: { $0.sentAt == reply.sentAt })
        else { return false }
        let isLearned = entries[index].probes.remove(at: probe).isLearned
        entries[index].streak = isLearned ? entries[index].streak + 1 : 0
        return true
    }
}

extension Node {
    var movedMembersTimer: Timer {
        Timer("the learned addresses") { [unowned self] in
            movedMembers.deadline
        } fire: { [unowned self] in
            probeLearnedAddresses(at: $0)
        }
    }

    private func probeLearnedAddresses(at now: Instant) {
        let book = network.addressBook
        let probes = movedMembers.probes(
            from: me,
            listens: listens,
            resolving: book.addresses,
            at: now
        )
        for (probe, node, address) in probes {
            network.send(probe.encoded, to: node, only: address, at: now)
        }
        guard movedMembers.nodes != reporter.status.movedMembers else { return }
        reporter.status.movedMembers = movedMembers.nodes
        reporter.cached = nil
        writeFiles(at: now)
        let names = movedMembers.nodes.map(\.name).joined(separator: ", ")
        let text = "members that answer only at a new address: \(names.isEmpty ? "none" : names)"
        log(.notice, text)
        emit(kind: "address", cause: nil, text: text)
    }

    /// Returns nil for a host name, because this host does not look up its own names.
    private func listens(at text: String) -> Bool? {
        guard let endpoint = try? Endpoint(text) else { return nil }
        return SocketAddress(numericHost: endpoint.host, port: endpoint.port).map {
            network.listens(at: $0)
        }
    }
}
