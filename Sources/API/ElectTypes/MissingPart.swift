// SPDX-License-Identifier: Apache-2.0

/// A part of the job that the leader lacks, although the rest may run. The job then counts as failed.
package enum MissingPart: Equatable, Sendable {
    /// Programs that `Program=` lists, and that do not report to electd.
    case programs([String])
    /// Programs that `Program=` lists, and that keep exiting soon after their work begins.
    case failingPrograms([String])
    /// The leader has no virtual IP, although another candidate has this unit for one.
    case virtualIP(unit: String)
    /// The leader has timers but no service, although another candidate has this one.
    case service(unit: String)

    // A missing part is encoded in the text of `JobState.reason`, because heartbeats have no field
    // for it. Older releases simply print that text.
    private static let programPrefix = "missing program: "
    private static let failingPrefix = "failing program: "
    private static let virtualIPReason = "missing virtual IP"
    private static let serviceReason = "missing service"

    package var state: JobState {
        switch self {
        case .programs(let names):
            JobState(.failed, reason: Self.programPrefix + names.joined(separator: " "))
        case .failingPrograms(let names):
            JobState(.failed, reason: Self.failingPrefix + names.joined(separator: " "))
        case .virtualIP(let unit): JobState(.failed, unit: unit, reason: Self.virtualIPReason)
        case .service(let unit): JobState(.failed, unit: unit, reason: Self.serviceReason)
        }
    }

    /// The inverse of `state`. Returns nil for any other failure, or if further reasons follow.
    package init?(unit: String?, reason: String?) {
        guard let reason, !reason.contains(";") else { return nil }
        if reason.hasPrefix(Self.programPrefix) {
            let names = reason.dropFirst(Self.programPrefix.count).split(separator: " ")
            self = .programs(names.map(String.init))
        } else if reason.hasPrefix(Self.failingPrefix) {
            let names = reason.dropFirst(Self.failingPrefix.count).split(separator: " ")
            self = .failingPrograms(names.map(String.init))
        } else if reason == Self.virtualIPReason, let unit {
            self = .virtualIP(unit: unit)
        } else if reason == Self.serviceReason, let unit {
            self = .service(unit: unit)
        } else {
            return nil
        }
    }
}
