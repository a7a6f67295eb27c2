// SPDX-License-Identifier: Apache-2.0

// The enumerations of org.freedesktop.systemd1(5). Each names the values that electd's rules tell
// apart. All further values, including those of a newer systemd, become `other`, and each type says
// how the rules treat them.

/// An enumeration that keeps systemd's spelling, so that even an unknown value can be reported.
package protocol SystemdValue: Hashable, Sendable, CustomStringConvertible {
    static var known: [Self] { get }
    static func other(_ text: String) -> Self
}

extension SystemdValue {
    package init(_ text: String) {
        self = Self.known.first { $0.description == text } ?? .other(text)
    }
}

/// The general state of a unit. In an unknown state it is neither up nor down, so a hand-over waits
/// for the unit, and electd does not start it again.
package enum ActiveState: SystemdValue {
    case active, reloading, refreshing, activating, deactivating, inactive, failed
    case other(String)

    package static let known: [Self] = [
        .active, .reloading, .refreshing, .activating, .deactivating, .inactive, .failed,
    ]

    package var description: String {
        switch self {
        case .active: "active"
        case .reloading: "reloading"
        case .refreshing: "refreshing"
        case .activating: "activating"
        case .deactivating: "deactivating"
        case .inactive: "inactive"
        case .failed: "failed"
        case .other(let text): text
        }
    }

    /// Whether the unit is in service, as `systemctl is-active` defines it.
    package var isUp: Bool {
        switch self {
        case .active, .reloading, .refreshing: true
        case .activating, .deactivating, .inactive, .failed, .other: false
        }
    }

    package var isDown: Bool {
        switch self {
        case .inactive, .failed: true
        case .active, .reloading, .refreshing, .activating, .deactivating, .other: false
        }
    }
}

/// The detailed state, which depends on the unit's type. For `other`, only the `ActiveState` counts.
package enum SubState: SystemdValue {
    case dead, running, exited, listening, autoRestart, autoRestartQueued
    case other(String)

    package static let known: [Self] = [
        .dead, .running, .exited, .listening, .autoRestart, .autoRestartQueued,
    ]

    package var description: String {
        switch self {
        case .dead: "dead"
        case .running: "running"
        case .exited: "exited"
        case .listening: "listening"
        case .autoRestart: "auto-restart"
        case .autoRestartQueued: "auto-restart-queued"
        case .other(let text): text
        }
    }
}

/// How a unit's last run has ended. An unknown result is a failure.
package enum UnitResult: SystemdValue {
    case success, exitCode, signal, timeout, watchdog, oomKill, startLimitHit, execCondition
    case other(String)

    package static let known: [Self] = [
        .success, .exitCode, .signal, .timeout, .watchdog, .oomKill, .startLimitHit, .execCondition,
    ]

    package var description: String {
        switch self {
        case .success: "success"
        case .exitCode: "exit-code"
        case .signal: "signal"
        case .timeout: "timeout"
        case .watchdog: "watchdog"
        case .oomKill: "oom-kill"
        case .startLimitHit: "start-limit-hit"
        case .execCondition: "exec-condition"
        case .other(let text): text
        }
    }
}

/// Whether systemd could read a unit's definition. electd restarts only units that are `loaded`.
package enum LoadState: SystemdValue {
    case loaded, notFound, masked
    case other(String)

    package static let known: [Self] = [.loaded, .notFound, .masked]

    package var description: String {
        switch self {
        case .loaded: "loaded"
        case .notFound: "not-found"
        case .masked: "masked"
        case .other(let text): text
        }
    }
}

/// The operation that waits in systemd's queue for a unit. systemd calls it a job, but it is not the
/// leader's job. A unit has not ended while it has one, even of an unknown type.
package enum QueuedJob: String, Sendable {
    case start
    case stop
    case restart
    case reload
    case verifyActive = "verify-active"
    case other

    package init(_ text: String) { self = Self(rawValue: text) ?? .other }
}

/// How a `QueuedJob` has ended. An unknown result is no evidence that the unit was meant to stop.
package enum QueuedJobResult: String, Sendable {
    case done
    case failed
    case canceled
    case dependency
    case other

    package init(_ text: String) { self = Self(rawValue: text) ?? .other }
}

/// The `Restart=` of a service. With `other`, systemd decides which failures lead to a restart.
package enum RestartPolicy: String, Sendable {
    case no
    case always
    case onSuccess = "on-success"
    case onFailure = "on-failure"
    case onAbnormal = "on-abnormal"
    case onAbort = "on-abort"
    /// `on-watchdog`, or a value that systemd ignores.
    case other

    package init(_ text: String) { self = Self(rawValue: text) ?? .other }
}
