// SPDX-License-Identifier: Apache-2.0

public import Control
import Linux

/// The members, with what a program needs to divide work among them.
public struct ClusterMembers: Hashable, Sendable {
    /// A host of the cluster. The first five properties are those of ``ClusterView/Member``.
    public struct Member: Hashable, Sendable {
        public let name: String
        public let host: String
        public let labels: Labels
        public let isUp: Bool
        public let isLocal: Bool
        /// A witness only votes, and usually runs no applications.
        public let role: MemberRole
        /// Whether an operator has taken it out of service.
        public let isDrained: Bool
    }

    /// The revision of the cluster's state. Hosts with the same decree have the same list.
    public let decree: UInt64
    /// False if this host has lost contact with the leader, so that the list may be outdated.
    public let isCurrent: Bool
    /// The members, in the same order on all hosts.
    public let members: [Member]

    init(_ status: Status) {
        decree = status.answer.decree
        let left = Instant(status.membersUntil ?? 0) - Instant.now()
        let lease = Span.milliseconds(status.settings?.lease ?? 0)
        // On another clock than electd's, an expired list can seem to last longer than a lease.
        isCurrent = left > .zero && (status.answer.role != .unsure || left <= lease)
        members = status.members.map { member in
            Member(
                name: member.name,
                host: member.addresses.first.flatMap(AddressText.host) ?? "",
                labels: member.labels,
                isUp: member.up,
                isLocal: member.name == status.selfName,
                role: member.role,
                isDrained: member.drained
            )
        }
    }
}
