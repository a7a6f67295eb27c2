// SPDX-License-Identifier: Apache-2.0

/// One value for each topic of an inventory.
package struct PerTopic<Value: Hashable & Sendable>: Hashable, Sendable {
    private var units, timers, failedChecks: Value

    package init(_ value: Value) {
        units = value
        timers = value
        failedChecks = value
    }

    package subscript(topic: Inventory.Topic) -> Value {
        get {
            switch topic {
            case .units: units
            case .timers: timers
            case .failedChecks: failedChecks
            }
        }
        set {
            switch topic {
            case .units: units = newValue
            case .timers: timers = newValue
            case .failedChecks: failedChecks = newValue
            }
        }
    }
}
