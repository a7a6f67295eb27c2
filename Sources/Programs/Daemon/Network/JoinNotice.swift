// SPDX-License-Identifier: Apache-2.0

import ElectTypes

/// Warns if this host wants to join and gets no reply. With a wrong cluster key it never gets one.
struct JoinNotice {
    private var warnAt: Instant?

    /// The time before the first warning, because the other host may still be starting.
    static let timeout = TimeSpan.seconds(3)
    static let interval = TimeSpan.seconds(60)

    /// Returns the warning if it is due.
    ///
    /// - Parameters:
    ///   - isWaiting: this host has no decree, and was not prepared to create a cluster.
    ///   - hasPeers: a host with the same key has answered.
    mutating func due(
        isWaiting: Bool,
        join: [String],
        hasPeers: Bool,
        at now: Instant
    ) -> String? {
        guard isWaiting, !hasPeers else {
            warnAt = nil
            return nil
        }
        let due = warnAt ?? now + Self.timeout
        warnAt = due
        guard due <= now else { return nil }
        warnAt = now + Self.interval
        if join.isEmpty {
            return "this electd belongs to no cluster: \(Prerequisite.clusterRemedy)"
        }
        return
            "no host answers at \(join.joined(separator: " ")) (Join=): start electd there, check the "
            + "address, let UDP through to that port and back, or run \(command: "electctl join") with the "
            + "current token of that cluster"
    }
}
