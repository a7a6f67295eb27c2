// SPDX-License-Identifier: Apache-2.0

import ElectTypes

/// The files of electd-switch, which only root can write; see electd-switch(8).
package enum SwitchFile: String, Sendable {
    /// The gates: units of the leader, or of a follower, may start while the file exists.
    case permitted, following
    /// The temporary name of `permitted` while electd-switch checks the lease once more.
    case opening
    /// electd-switch's notes on each unit since the gate opened.
    case notes
    case leaderEnvironment = "leader.env"
    case followerEnvironment = "follower.env"
    /// The units that may still run. A hand-over waits while this file exists.
    case units
    /// All units have ended, but the demotion of the units in this file has failed.
    case undemoted
    /// The containers and other processes that leader units have started outside their control
    /// groups.
    case containers
    /// The two values of `GuardVerdict`.
    case ended, killable
    /// A directory with a marker for each promotion that may be in effect.
    case undo
    /// The services of the `Fence`, and whether they were killed after the last promotion.
    case fence, fenced
    /// `report` contains a `UnitReport`, and `status` only its `missing` lines.
    case report, status
    case pid

    /// - Parameter runtime: the runtime directory of the daemon.
    package static func directory(runtime: String) -> String {
        "\(runtime)-switch"
    }

    package func path(runtime: String) -> String {
        "\(Self.directory(runtime: runtime))/\(rawValue)"
    }
}

extension Instance {
    package func path(of file: SwitchFile) -> String { file.path(runtime: runtimeDirectory) }
}
