// SPDX-License-Identifier: Apache-2.0

internal import Control
internal import Election
internal import Linux
internal import Paxos
internal import Session
internal import Wire

/// Tests each address of each member separately for `electctl doctor`, with a short probe and a
/// full-size probe that reveals MTU problems.
///
/// A reply may come from any address, so it is matched to its probe by the send time that it
/// echoes.
struct AddressProbes {
    /// One address to test with one probe size, and whether a reply has arrived.
    private struct Target {
        let node: NodeID
        /// The address as written in the decree. A host name may resolve to several targets.
        let text: String
        let address: SocketAddress
        let isFullSize: Bool
        var sentAt: [Instant] = []
        var isAnswered = false
    }

    private var targets: [Target] = []
    private var lastSentAt = Instant.zero

    /// How many send times a target remembers. Overlapping measurements share their targets, so the
    /// list could otherwise grow without limit.
    private static let probesMax = 8

    mutating func begin(_ members: [MemberEntry], resolving: (String) -> [SocketAddress]) {
        targets = []
        for member in members {
            for text in member.addresses {
                for address in resolving(text) {
                    targets += [false, true].map {
                        Target(node: member.id, text: text, address: address, isFullSize: $0)
                    }
                }
            }
        }
    }

    /// Returns a probe for each target that has not answered yet.
    mutating func probes(at now: Instant) -> [(
        bytes: [UInt8], node: NodeID, address: SocketAddress
    )] {
        targets.indices.filter { !targets[$0].isAnswered }.map { index in
            lastSentAt = max(now, lastSentAt) + Span(nanoseconds: 1)
            targets[index].sentAt = targets[index].sentAt.suffix(Self.probesMax - 1) + [lastSentAt]
            let probe = Probe(sentAt: lastSentAt, requestsMeasurement: false)
            let target = targets[index]
            let bytes =
                target.isFullSize
                ? probe.encoded(length: Sessions.unfragmentedBytesMax) : probe.encoded
            return (bytes, target.node, target.address)
        }
    }

    /// Returns whether this is the reply to one of these probes.
    mutating func markIfAnswered(_ reply: ProbeReply, from node: NodeID) -> Bool {
        let index = targets.firstIndex { $0.sentAt.contains(reply.sentAt) && $0.node == node }
        if let index { targets[index].isAnswered = true }
        return index != nil
    }

    /// The test result for each address of a member. Unresolved host names are left out.
    func results(for member: MemberEntry, hasAnswered: (SocketAddress) -> Bool)
        -> [MeasuredAddress]
    {
        func result(_ text: String, _ own: [Target]) -> MeasuredAddress {
            MeasuredAddress(
                address: text,
                answers: own.contains(where: \.isAnswered),
                answersFullSize: own.contains { $0.isAnswered && $0.isFullSize },
                hasAnswered: own.contains { hasAnswered($0.address) }
            )
        }
        return member.addresses.flatMap { text -> [MeasuredAddress] in
            let own = targets.filter { $0.node == member.id && $0.text == text }
            // If several addresses of a name have worked before, report each of them separately.
            // Otherwise report the name as a whole, since some addresses may never be usable.
            let used = own.filter { $0.isFullSize && hasAnswered($0.address) }.map(\.address)
            guard used.count > 1 else { return own.isEmpty ? [] : [result(text, own)] }
            return used.map { one in result("\(one)", own.filter { $0.address == one }) }
        }
    }
}
