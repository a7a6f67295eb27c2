// SPDX-License-Identifier: Apache-2.0

import ElectTypes

/// The member list for scripts. It omits everything that changes at a heartbeat or with the leader,
/// so two lists differ only if a member has changed.
package struct MemberList: Equatable, Sendable {
    package struct Entry: Equatable, Sendable {
        package let name: String
        package let isUp: Bool
        /// Role, readiness, priority, addresses and labels.
        package let details: String
    }

    package let entries: [Entry]

    package init(_ status: Status) {
        // Validate the names, because they come from the unprivileged daemon, and scripts that run
        // as root pass them to commands.
        entries = status.members.filter { HostName.isValid($0.name.utf8) }.map { member in
            var words = [member.role.rawValue, "priority=\(member.priority)"]
            if member.drained { words.append("drained") }
            if status.unready.contains(member.name) { words.append("unready") }
            words += member.addresses + member.labels.pairs.map { "\($0.key)=\($0.value)" }
            return Entry(name: member.name, isUp: member.up, details: words.joined(separator: " "))
        }
    }
}
