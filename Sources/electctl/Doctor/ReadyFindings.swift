// SPDX-License-Identifier: Apache-2.0

import Config
import Control
import ElectTypes

enum ReadyFinding: Finding, Equatable {
    case host(reason: String)
    case members([String])
    case leaderUnit(String)

    var word: String {
        switch self {
        case .host: "not-ready"
        case .members: "members-not-ready"
        case .leaderUnit: "ready-leader-unit"
        }
    }

    var isFault: Bool {
        if case .members = self { false } else { true }
    }

    var sentence: String {
        switch self {
        case .host(let reason): "this host is not ready: \(reason)"
        case .members(let names): "not ready: \(names.joined(separator: ", "))"
        case .leaderUnit(let unit):
            "Unit= in [Ready] names \(unit), which runs only on the leader, so no follower is ready"
        }
    }

    var step: String {
        switch self {
        case .host: "correct that; for its history run 'journalctl -u electd -u electd-check'"
        case .members: "run 'electctl status' there to see why"
        case .leaderUnit: "remove it from Unit=, and set MoveAfter= in [Switch] instead"
        }
    }
}

/// Returns nil if this host has no conditions and all members are ready.
func examine(readinessOf status: Status, _ settings: ReadySettings) -> Examination? {
    var findings = status.unreadyReasons.map { ReadyFinding.host(reason: $0) }
    let others = status.unready.filter { $0 != status.selfName }
    if !others.isEmpty { findings.append(.members(others)) }
    for unit in settings.values(of: .unit) {
        let lines = Look.program("systemctl", "cat", "--", unit)?.split(separator: "\n") ?? []
        if lines.contains("ConditionPathExists=\(SwitchFile.permitted.path())") {
            findings.append(.leaderUnit(unit))
        }
    }
    if findings.isEmpty, settings.conditions.isEmpty { return nil }
    return Examination("ready", saw: counted(settings.conditions.count, "condition"), findings)
}
