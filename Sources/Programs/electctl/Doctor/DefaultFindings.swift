// SPDX-License-Identifier: Apache-2.0

import Config
import Control
import ElectTypes

/// A built-in default that is in force, although `electctl create` would write a better value. The
/// defaults themselves must stay, because existing configurations rely on them.
enum DefaultFinding: Finding, CaseIterable {
    case lease, maxVoters, moveAfter

    var code: String { "configuration-default" }

    var isFault: Bool { false }

    var message: String {
        switch self {
        case .lease: "the lease has its built-in default of 500ms, so a brief stall stops the job"
        case .maxVoters:
            "max-voters has its built-in default of 7, so hosts that join later can outvote the "
                + "first three"
        case .moveAfter: "MoveAfter= is not set, so a leader unit that keeps failing never moves"
        }
    }

    var remedy: String {
        switch self {
        case .lease:
            "run 'electctl set lease=2s heartbeat=200ms', or write Lease=500ms in [Election] to keep it"
        case .maxVoters:
            "run 'electctl set max-voters=5', or write MaxVoters=7 in [Election] to keep it"
        case .moveAfter:
            "write \(recommendedLines) and run 'systemctl restart electd-switch', or write "
                + "MoveAfter=0 to keep it"
        }
    }

    /// What `electctl create` writes.
    var recommendedLines: String {
        switch self {
        case .lease: "Lease=2s and Heartbeat=200ms in [Election]"
        case .maxVoters: "MaxVoters=5 in [Election]"
        case .moveAfter: "MoveAfter=30s in [Switch]"
        }
    }

    /// The defaults that a new cluster would get from this file.
    static func all(in file: Configuration) -> [DefaultFinding] {
        allCases.filter { finding in
            switch finding {
            case .lease: file.places[.lease] == nil
            case .maxVoters: file.places[.maxVoters] == nil
            case .moveAfter: file.places[.moveAfter] == nil && file.role == .voter
            }
        }
    }

    /// The findings about the file's settings that are also in force in the running cluster.
    static func all(in file: Configuration, of status: Status) -> [DefaultFinding] {
        guard let agreed = status.settings?.values else { return [] }
        return all(in: file).filter { finding in
            switch finding {
            case .lease: agreed[.lease] == UInt32(clamping: file.lease.wholeMilliseconds)
            case .maxVoters: agreed[.maxVoters] == UInt32(file.maxVoters)
            case .moveAfter: status.job.map { $0.kind != .none && $0.kind != .unknown } ?? false
            }
        }
    }
}
