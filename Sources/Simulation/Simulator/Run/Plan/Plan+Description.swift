// SPDX-License-Identifier: Apache-2.0

import Election
import Paxos

// How `electsim` presents a plan to its user.

extension Plan {
    private static let headingWidth = 14

    /// The options of `electsim` that select this plan, without the seed.
    package var arguments: [String] {
        var arguments: [String] = []
        if let count = overrides.founderCount { arguments += ["--nodes", "\(count)"] }
        if let path {
            arguments += ["--plan", path]
        } else if profile != .swarm {
            arguments += ["--profile", profile.rawValue]
        }
        if let selection { arguments += ["--only", selection.description] }
        if let duration = overrides.faultDuration {
            arguments += ["--safety", "\(duration.wholeMilliseconds)"]
        }
        return arguments
    }

    /// The command line that applies a subcommand of `electsim` to this plan.
    package func command(_ subcommand: String = "replay") -> String {
        (["electsim", subcommand, "\(seed)"] + arguments).joined(separator: " ")
    }

    /// The plan as a table with one fact on each line.
    package var table: String {
        var rows = [
            Self.row("seed", "\(seed)"),
            Self.row("hosts", "\(founderCount) found the cluster, \(spareCount) more may be added"),
            Self.row("sessions", usesRealSessions ? "real" : "sketched"),
            Self.row(
                "settings",
                "lease \(lease), heartbeat \(heartbeat), drift \(settings.driftPPM) ppm"
            ),
            Self.row(
                "packets",
                "under way for \(packetDelay.lowerBound) to \(packetDelay.upperBound)"
            ),
            Self.row("syncs", "take \(syncTime.lowerBound) to \(syncTime.upperBound)"),
            Self.row("safety phase", "\(faultDuration)"),
        ]
        rows += jobFeatures.map { Self.row("job", "\($0)") }
        rows += narrowLinks.map { Self.row("link", $0.description) }
        if let selection { rows.append(Self.row("only", selection.description)) }
        for fault in faults where selection?.containsAny(fault) ?? true {
            rows.append(Self.row("fault", summary(of: fault)))
        }
        return rows.joined(separator: "\n")
    }

    /// Formats one line of `table`, or a line that continues it.
    package static func row(_ heading: String, _ value: String) -> String {
        heading.leftAligned(width: headingWidth) + value
    }

    private func summary(of fault: Fault) -> String {
        switch fault {
        case .loss: "\(fault.summary): \(lossPPM) in a million"
        case .duplication: "\(fault.summary): \(duplicationPPM) in a million"
        default: fault.summary
        }
    }
}
