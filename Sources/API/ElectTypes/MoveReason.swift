// SPDX-License-Identifier: Apache-2.0

/// Why a leader hands over without a command. A decree stores the raw value, optionally followed by
/// a colon and details, and `electctl history` shows that text.
package enum MoveReason: String {
    case priority = "priority"
    case noJob = "no job"
    case lostUnit = "lost unit"
    case unready = "unready"
    case steppedDown = "abdicated"

    /// The detail of `unready` with which a host hands over before a reboot. Its job has not failed.
    package static let shutdown = "this host is shutting down"

    /// Returns nil for a reason that only a newer release knows.
    package init?(text: String) {
        self.init(rawValue: String(text.prefix { $0 != ":" }))
    }

    package func text(detail: String = "") -> String {
        detail.isEmpty ? rawValue : "\(rawValue): \(detail)"
    }
}
