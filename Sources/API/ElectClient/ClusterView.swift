// SPDX-License-Identifier: Apache-2.0

public import Control
import Linux

/// Who leads and who the members are, as far as this host knows.
///
/// A view holds no times, so two views are equal unless something has changed. It is plain data,
/// which a test can construct and a server can return as JSON.
public struct ClusterView: Hashable, Sendable, Codable {
    /// A host of the cluster.
    public struct Member: Hashable, Sendable, Codable {
        /// Its name in the cluster.
        public let name: String
        /// Its IP address or DNS name, without electd's port; empty if it has none.
        public let host: String
        /// What it publishes for applications, such as their port. Use it like a dictionary of
        /// strings: `labels["port"]`, or `for (key, value) in labels`.
        public let labels: Labels
        /// Whether the cluster considers it running.
        public let isUp: Bool
        /// Whether it is this host.
        public let isLocal: Bool

        /// Makes a member, for example for a test.
        public init(
            name: String,
            host: String,
            labels: Labels = Labels(),
            isUp: Bool = true,
            isLocal: Bool = false
        ) {
            self.name = name
            self.host = host
            self.labels = labels
            self.isUp = isUp
            self.isLocal = isLocal
        }
    }

    /// The leader; nil while this host does not know.
    public private(set) var leader: Member?
    /// The newest epoch that this host knows. While there is no leader, a newer one may exist.
    public private(set) var epoch: UInt64
    /// The members. While there is no leader, this is the last list that this host knew.
    /// An empty list means that they are not known yet.
    public private(set) var members: [Member]

    /// Makes a view, for example for a test. Without arguments, nothing is known yet.
    public init(leader: Member? = nil, epoch: UInt64 = 0, members: [Member] = []) {
        self.leader = leader
        self.epoch = epoch
        self.members = members
    }

    /// Takes the values of a status. Without one, only the leader is forgotten. The caller
    /// checks whether the answer has expired.
    mutating func update(_ status: Status?) {
        leader = nil
        guard let status else { return }
        epoch = status.answer.epoch
        members = status.members.map { member in
            Member(
                name: member.name,
                host: member.addresses.first.flatMap(AddressText.host) ?? "",
                labels: member.labels,
                isUp: member.up,
                isLocal: member.name == status.selfName
            )
        }
        if status.answer.role != .unsure {
            leader = members.first { $0.name == status.answer.leader }
        }
    }
}
