// SPDX-License-Identifier: Apache-2.0

package import ElectTypes

/// A failure of the job or of its host that electd itself has found. Unlike a failing health check,
/// it cannot be a false alarm.
package enum JobFault: Hashable, Sendable {
    /// A part of the job has kept failing for this time, which is `MoveAfter=`.
    case keptFailing(moveAfter: TimeSpan)
    /// The host cannot do its part, for example because the virtual IP has no carrier.
    case host
}
