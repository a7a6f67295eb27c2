// SPDX-License-Identifier: Apache-2.0

/// A process on a host that takes part in running the job. Traces show the names of the cases.
enum JobProcess: Int, CaseIterable {
    /// The job's rules inside electd.
    case daemon
    /// `electctl run` with its command.
    case program
    case electdSwitch
    /// The guard, which ends the job if electd-switch does not.
    case guardian
    /// The part of the daemon that runs the readiness checks.
    case checker
    case systemd
    /// A second program that reports its readiness, but holds no leadership.
    case sidecar

    /// What the scheduler knows about one process on one host.
    struct State {
        /// When the process runs next; nil if it waits for nothing.
        var wakesAt: Moment?
        /// The process is *absent*, which means dead or stalled, until this moment.
        var absentUntil = Moment.zero
        /// Whether the process must be started again, rather than continue after a stall.
        var isDead = false
    }
}
