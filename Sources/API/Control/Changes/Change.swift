// SPDX-License-Identifier: Apache-2.0

/// A change that an operator can ask for. One decree makes it, or electd refuses it with a reason.
public enum Change: Hashable, Sendable {
    /// Allows a host of this name to join.
    case addMember(name: String, role: MemberRole)
    case removeMember(name: String)
    /// Gives the place of `name` to the member `by`.
    case replaceMember(name: String, by: String)
    case setMember(name: String, MemberSettings)
    /// Hands over the member's leadership and keeps it from leading; this host if the name is nil.
    case drain(name: String?)
    /// Allows a drained member to lead again; this host if the name is nil.
    case undrain(name: String?)
    /// Keeps any other host from becoming the leader, even if the leader fails.
    case pause(milliseconds: UInt64)
    case resume
    case set(ClusterSettings)
}
