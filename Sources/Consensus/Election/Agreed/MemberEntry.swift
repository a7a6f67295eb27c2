// SPDX-License-Identifier: Apache-2.0

public import Paxos

/// A member's part in elections.
public enum VotingRole: UInt8, Hashable, Sendable, CaseIterable, CustomStringConvertible {
    /// Votes, and may lead.
    case voter = 1
    /// Only learns decrees.
    case observer = 2
    /// Votes, and never leads.
    case witness = 3

    /// The word in the configuration.
    public var description: String {
        switch self {
        case .voter: "voter"
        case .observer: "observer"
        case .witness: "witness"
        }
    }

    public var votes: Bool { self != .observer }
}

/// A key and a value that a member publishes for applications, for example to tell them how to
/// reach the leader's service: `url=postgres://10.0.0.1:5432`.
public struct Label: Hashable, Sendable {
    public let key: String
    public let value: String

    public init(key: String, value: String) {
        self.key = key
        self.value = value
    }
}

/// One host's entry in a decree.
public struct MemberEntry: Hashable, Sendable {
    public var id: NodeID
    public var role: VotingRole
    /// The host with the highest priority leads first. With 0 it never leads.
    public var priority: UInt16
    /// `host:port`, one for each network.
    public var addresses: [String]
    public var labels: [Label]
    /// Whether the member is up. The leader marks it as down after a clean stop, or after not
    /// hearing it for `Settings.downAfter`. A voter that is down still counts in the size of the
    /// quorum.
    public var isUp: Bool
    public var isDrained = false
    /// The role that this observer is waiting for, usually the one that it asked for when it
    /// joined. Nil once it has that role, or an operator has set one. Of the voters, only a
    /// recovered witness waits for a role.
    public var asked: VotingRole?
    /// The observed source address of the member's messages, if `addresses` does not list it.
    public var learnedAddress: String?

    public init(
        id: NodeID,
        role: VotingRole = .voter,
        priority: UInt16 = 100,
        addresses: [String] = [],
        labels: [Label] = [],
        isUp: Bool = true
    ) {
        self.id = id
        self.role = role
        self.priority = priority
        self.addresses = addresses
        self.labels = labels
        self.isUp = isUp
    }

    @inline(__always)
    public var mayLead: Bool { role == .voter && priority > 0 && !isDrained }

    public var allAddresses: [String] { addresses + (learnedAddress.map { [$0] } ?? []) }

    /// Why this entry is invalid; nil if it is valid.
    public var objection: String? {
        guard addresses.count <= Self.addressLimit else {
            return "\(id) has \(addresses.count) addresses, at most \(Self.addressLimit) are kept"
        }
        guard labels.count <= Self.labelLimit else {
            return "\(id) has \(labels.count) labels, at most \(Self.labelLimit) are kept"
        }
        for address in allAddresses where address.utf8.count > Self.addressLength {
            return "an address of \(id) has more than \(Self.addressLength) bytes"
        }
        for address in allAddresses where !AddressText.isPlain(address) {
            return "\(id) has the invalid address \(address.quoted); give it another one"
        }
        for label in labels {
            guard !label.key.isEmpty, !label.key.utf8.contains(Label.equals) else {
                return "a label of \(id) has no name: write key=value"
            }
            guard label.key.utf8.count + label.value.utf8.count < Self.labelLength else {
                return "the label \(label.key) of \(id) has more than \(Self.labelLength) bytes"
            }
        }
        return nil
    }
}
