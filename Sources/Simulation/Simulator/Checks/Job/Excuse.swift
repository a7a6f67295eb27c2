// SPDX-License-Identifier: Apache-2.0

/// A documented reason for which the job may stay down. Every host must then report why the job is
/// down. The raw value describes the reason in the simulator's output.
package enum Excuse: String, CaseIterable, Sendable {
    case noLeader = "the hosts that are left can elect no leader"
    case noHealthyCandidate = "each host that may lead is broken, or lacks the job"
    case notInstalled = "the leader lacks the job, and an operator has chosen it"
    case busyMount = "a mount cannot be ended"
    case noDemotion = "a mount or a promotion cannot be ended without systemd or electd-switch"
    case strictDemotion = "a demotion has failed without Fence=, and Strict=yes forbids the job"
    case cleanExit = "the service has exited cleanly, and no Restart= covers that"
    case missedStop = "a unit has ended while electd-switch was away, perhaps by a stop"
    case noMove = "the job fails, and MoveAfter= is off or no other host can run it"
}
