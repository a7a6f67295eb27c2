// SPDX-License-Identifier: Apache-2.0

import Config
import Control
import ElectTypes

/// A built-in default that is in force, although `electctl create` would write a better value. The
/// defaults themselves must stay, because existing configurations rely on them.
struct UnchosenDefault: Equatable {
    let finding: Finding
    /// What `electctl create` writes.
    let recommendedLines: String

    private init(_ message: String, recommending lines: String, remedy: String) {
        finding = .remark("configuration-default", message, remedy: remedy)
        recommendedLines = lines
    }

    private static let lease = UnchosenDefault(
        "the lease has its built-in default of 500ms, so a brief stall interrupts the leader's work",
        recommending: "Lease=2s and Heartbeat=200ms in [Election]",
        remedy:
            "run 'electctl set lease=2s heartbeat=200ms', or write Lease=500ms in [Election] to keep it"
    )

    private static let maxVoters = UnchosenDefault(
        "max-voters has its built-in default of 7, so hosts that join later can outvote the "
            + "first three",
        recommending: "MaxVoters=5 in [Election]",
        remedy: "run 'electctl set max-voters=5', or write MaxVoters=7 in [Election] to keep it"
    )

    private static let moveAfter = UnchosenDefault(
        "MoveAfter= is not set, so a leader unit that keeps failing never moves",
        recommending: "MoveAfter=30s in [Switch]",
        remedy:
            "write MoveAfter=30s in [Switch] and run 'systemctl restart electd-switch', or write "
            + "MoveAfter=0 to keep it"
    )

    /// The defaults that a new cluster would get from this file.
    static func all(in file: Configuration) -> [UnchosenDefault] {
        [
            file.places[.lease] == nil ? lease : nil,
            file.places[.maxVoters] == nil ? maxVoters : nil,
            file.places[.moveAfter] == nil && file.role == .voter ? moveAfter : nil,
        ].compactMap(\.self)
    }

    /// The defaults of the file that are also in force in the running cluster.
    static func all(in file: Configuration, of status: Status) -> [UnchosenDefault] {
        guard let agreed = status.settings?.values else { return [] }
        let inForce = [
            agreed[.lease] == UInt32(clamping: file.lease.wholeMilliseconds) ? lease : nil,
            agreed[.maxVoters] == UInt32(file.maxVoters) ? maxVoters : nil,
            status.job.map { $0.kind != .none && $0.kind != .unknown } ?? false ? moveAfter : nil,
        ]
        return all(in: file).filter(inForce.contains)
    }
}
