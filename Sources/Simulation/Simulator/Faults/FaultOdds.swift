// SPDX-License-Identifier: Apache-2.0

/// How rare the faults are that strike a packet, a sync, a timer or a step. A value of 50 means that the
/// fault strikes one in 50 of them, in a world that has this kind of fault.
///
/// The more often an occasion arises, the rarer its fault must be, because a cluster that never makes
/// progress reaches few interesting states. A change of a value gives the seeds another meaning.
enum FaultOdds {
    // For each packet.
    static let delay = 50
    static let damage = 40
    static let replay = 20

    // For each sync.
    static let slowSync = 20
    static let hangingSync = 80
    static let failedSync = 60

    /// For each timer that a daemon sets.
    static let lateTimer = 10
    /// `halfStep` and `halfFreeze`, for each step of a replica that has several effects.
    static let interruptedStep = 400
    /// `halfStep` and `halfAction`, for each action of the job's rules, electd-switch or the guard.
    static let interruptedAction = 30
    /// For each command of a unit, which may be late or may fail.
    static let unitCommand = 8
}
