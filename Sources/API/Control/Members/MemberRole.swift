// SPDX-License-Identifier: Apache-2.0

/// Whether a member votes, and whether it may lead.
public enum MemberRole: String, CaseIterable, Hashable, Sendable, Decodable {
    /// Votes and may lead.
    case voter
    /// Learns decrees and does not vote.
    case observer
    /// Votes and never leads.
    case witness
}
