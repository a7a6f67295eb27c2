// SPDX-License-Identifier: Apache-2.0

// What the daemon tells electd-switch and the guard. These are files and not messages, so that a
// process that starts in the middle of a hand-over finds them.

/// The daemon waits for the leader's units to end.
package enum StopRequest: CaseIterable, Sendable {
    /// electd-switch should stop the units. If they do not stop in time, the hand-over is aborted.
    case revocable
    /// The daemon itself is stopping, so units that do not stop in time are killed.
    case final
    /// electd-switch is missing or cannot reach systemd, so the guard should stop the units.
    case unattended
}

/// `Strict=yes` or `jobs=off` forbids the job on this host, although the host may lead.
package enum JobBlock: Sendable {
    /// Programs are still ending, so a restarted daemon must wait for them.
    case stopping
    case stopped
}
