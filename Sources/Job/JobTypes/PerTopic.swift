// SPDX-License-Identifier: Apache-2.0

/// One value for each topic of an inventory.
@usableFromInline package struct PerTopic<Value: Hashable & Sendable>: Hashable, Sendable {
    @usableFromInline var units, timers, failedChecks, programs: Value

    package init(_ value: Value) {
        units = value
        timers = value
        failedChecks = value
        programs = value
    }

    /// Inlinable, because a leader reads this for each peer after each message.
    @inlinable package subscript(topic: Inventory.Topic) -> Value {
        get {
            switch topic {
            case .units: units
            case .timers: timers
            case .failedChecks: failedChecks
            case .programs: programs
            }
        }
        set {
            switch topic {
            case .units: units = newValue
            case .timers: timers = newValue
            case .failedChecks: failedChecks = newValue
            case .programs: programs = newValue
            }
        }
    }
}
