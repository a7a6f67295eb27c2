// SPDX-License-Identifier: Apache-2.0

// What the daemon tells electd-switch and the guard. These are files and not messages, so that a
// process that starts in the middle of a hand-over finds them.

/// The daemon's request to stop the leader units. The cases differ in who stops them, and in what
/// happens if that takes too long.
package enum StopRequest: CaseIterable, Sendable {
    /// electd-switch should stop the units. If they do not stop in time, the hand-over is aborted.
    case revocable
    /// The daemon itself is stopping, so units that do not stop in time are killed.
    case final
    /// electd-switch is missing or cannot reach systemd, so the guard should stop the units.
    case unattended
}

/// The contents of the file `blocked`, which exists while `Strict=yes` or `jobs=off` forbids the
/// job on this host. The host may still be the leader.
package enum JobBlock: Sendable {
    /// The job has not finished stopping, so a restarted daemon must still wait for its programs.
    case stopping
    case stopped
}
