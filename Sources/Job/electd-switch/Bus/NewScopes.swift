// SPDX-License-Identifier: Apache-2.0

import JobRules
import JobTypes

/// Notices in systemd's events when a scope appears, so that `EscapeWatch` can examine it at once.
struct NewScopes {
    private var active: Set<UnitName>
    /// All units that are starting, even outside the job: after `systemctl enable --now`, a unit
    /// starts before electd-switch has learned that it belongs to the job.
    private var starting: Set<UnitName> = []
    private var unexamined: [UnitName: Set<UnitName>] = [:]

    init(active: Set<UnitName>) { self.active = active }

    mutating func record(_ state: ActiveState, of unit: UnitName) {
        if state != .active {
            active.remove(unit)
        } else if unit.kind == .scope, active.insert(unit).inserted {
            unexamined[unit] = starting
        }
        if state == .activating { starting.insert(unit) } else { starting.remove(unit) }
    }

    /// The scopes that have appeared since the last call, each with the units that were starting then.
    mutating func drain() -> [UnitName: Set<UnitName>] {
        defer { unexamined = [:] }
        return unexamined
    }
}
