// SPDX-License-Identifier: Apache-2.0

package import Control
import ElectTypes

/// What keeps a rotation of the cluster key from ending, as `status`, `doctor` and `key rotate`
/// report it.
package enum UnfinishedRotation {
    /// These members lack the new key.
    case waitsForMembers(String)
    /// All known members have the new key, but only a leader can confirm that there are no others.
    case waitsForLeader

    /// Returns nil if no rotation is under way.
    package init?(_ status: Status) {
        guard !status.withoutNewKey.isEmpty else { return nil }
        // A host also names only itself if it is the last one without the key. Once the others have
        // locked it out, it knows no leader either, and waiting would not help.
        let isLockedOut = !status.withOtherKey.isEmpty
        if status.withoutNewKey == [status.selfName], status.answer.leader == nil, !isLockedOut {
            self = .waitsForLeader
        } else {
            self = .waitsForMembers(status.withoutNewKey.joined(separator: ", ").printable)
        }
    }

    package var cause: String {
        switch self {
        case .waitsForMembers(let names): "the new cluster key is missing on \(names)"
        case .waitsForLeader: "this host knows no leader, and still accepts the old cluster key"
        }
    }

    package var remedy: String {
        switch self {
        case .waitsForMembers: "copy it there, and run \(command: "electctl key rotate") there"
        case .waitsForLeader:
            "wait for a leader, or run \(command: "electctl key rotate --force"); if this host lacks the new "
                + "key, copy it here first"
        }
    }
}
