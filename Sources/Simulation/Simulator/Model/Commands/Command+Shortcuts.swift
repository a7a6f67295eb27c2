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
