// SPDX-License-Identifier: Apache-2.0

import Election
import Paxos

// Shortcuts for building the commands that simulated operators and programs submit most often.

extension Command {
    static func setLabel(_ key: String, to value: String, of node: NodeID) -> Command {
        let label = Label(key: key, value: value)
        return .set(name: node.name, MemberChange(labels: [label], labelKeys: [key]))
    }

    static func setPriority(_ priority: UInt16, of node: NodeID) -> Command {
        .set(name: node.name, MemberChange(priority: priority))
    }
}

/// The numbers by which a `SettingsChange` holds its values.
enum SettingValue {
    static let off: UInt32 = 0
    static let on: UInt32 = 1

    static func flag(_ isOn: Bool) -> UInt32 { isOn ? on : off }

    static func duration(_ span: Span) -> UInt32 { UInt32(span.millisecondsUp) }
}
