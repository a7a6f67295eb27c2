// SPDX-License-Identifier: Apache-2.0

import CommandSupport
import Control
import ElectClient
import ElectTypes
import Linux

/// Turns one status after another into the lines of `electctl members --watch`.
struct MemberWatch {
    /// The members that were up at some time.
    private var known: [MemberList.Entry] = []
    /// Those of them for which `join` was printed.
    private var announced: Set<String> = []
    private var isCurrent = true

    /// - Parameter status: nil while there is no daemon.
    mutating func lines(for status: Status?, at now: Instant) -> [String] {
        let wasCurrent = isCurrent
        isCurrent = now < status?.listEnd ?? .zero
        // Do not derive changes from an expired list. After a lost disk it is empty, which would
        // look as if all members had left.
        guard let status, isCurrent else { return wasCurrent ? ["stale"] : [] }
        return changes(to: status) + (wasCurrent ? [] : ["current"])
    }

    private mutating func changes(to status: Status) -> [String] {
        let entries = MemberList(status).entries
        // A host that has died stays up until `down-after` has passed, and a new leader's hook
        // starts within that time. So announce only the members that answer, which this host can
        // tell only while it has a leader.
        let answering =
            status.answer.role == .unsure ? [] : status.members.filter(\.condition.answers)
        var lines: [String] = []
        for old in known where !entries.contains(where: { $0.name == old.name }) {
            lines.append("leave \(old.name)")
            announced.remove(old.name)
        }
        known = entries.filter { new in
            let old = known.first { $0.name == new.name }
            if old?.isUp == true, !new.isUp {
                lines.append("down \(new.name)")
            } else if !announced.contains(new.name) {
                if new.isUp, answering.contains(where: { $0.name == new.name }) {
                    lines.append("join \(new.name)")
                    announced.insert(new.name)
                }
            } else if old != new {
                lines.append("\(old?.isUp == new.isUp ? "update" : "up") \(new.name)")
            }
            return old != nil || new.isUp
        }
        return lines
    }
}

/// Prints the changes of the member list. Only at the start must electd be running.
func watchMembers(of daemon: LocalDaemon) throws {
    _ = try daemon.status()
    var members = MemberWatch()
    try printLines(from: daemon.follow(bridgingRestarts: false)) {
        members.lines(for: $0, at: .now())
    }
}

extension Status {
    /// When the member list expires.
    fileprivate var listEnd: Instant {
        Instant(nanoseconds: Int64(clamping: membersUntil ?? 0))
    }
}
