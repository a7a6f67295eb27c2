// SPDX-License-Identifier: Apache-2.0

import JobRules
import JobTypes
import Linux
import Systemd

/// Follows the login sessions that leader units open with su(1), as many start scripts do. PAM moves su
/// and its command out of the unit and into the scope of that session, which must end with the unit.
struct SuSessions {
    /// The invocation ID that each session's unit had when the session was found.
    private var invocations: [UnitName: String] = [:]
    private var stopped: Set<UnitName> = []

    private static let programs: Set<String> = ["su", "runuser", "sudo"]

    /// The process that has opened a session for a command; nil for a session that somebody may have
    /// logged into, because a login server has opened it, or because it has a terminal.
    static func opener(among topProcesses: [ProcessStatus]) -> ProcessStatus? {
        topProcesses.first { top in
            programs.contains(top.name)
                && contents(of: "/proc/\(top.process)/stat").map(hasTerminal(stat:)) == false
        }
    }

    /// Whether the scope is a login session that has outlived the process which opened it.
    static func isAbandoned(_ scope: UnitName) -> Bool {
        scope.isLoginSession && isSessionClosing(String(scope.stem.trimmingPrefix("session-")))
            && !ControlGroups(of: [scope]).processes.isEmpty
    }

    /// - Parameter stat: The text of proc_pid_stat(5), in which the terminal is the fifth field after
    ///   the name.
    static func hasTerminal(stat: String) -> Bool {
        let fields: Substring = stat.split(separator: ")").last ?? ""
        return String(fields).words.dropFirst(4).first != "0"
    }

    /// Returns each session once, when the run of its unit is over. Otherwise a restart of the unit
    /// would add a second copy of the work.
    ///
    /// - Parameter invocation: The ID of a unit's present run; nil if the unit is down.
    mutating func outlived(in work: EscapedWork, invocation: (UnitName) -> String?) -> [UnitName] {
        let owners: [UnitName: UnitName] = work.owners.filter(\.key.isLoginSession)
        invocations = invocations.filter { owners[$0.key] != nil }
        stopped.formIntersection(owners.keys)
        var due: [UnitName] = []
        for (session, unit) in owners where !stopped.contains(session) {
            let present: String? = invocation(unit)
            invocations[session] = invocations[session] ?? present
            if present == nil || present != invocations[session] { due.append(session) }
        }
        stopped.formUnion(due)
        return due.sorted()
    }
}
