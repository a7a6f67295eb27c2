// SPDX-License-Identifier: Apache-2.0

import ElectTypes
import JobTypes

@testable import JobRules

// Short ways to write the values that electd-switch fills in field by field.

extension UnitFacts {
    init(
        dependents: [UnitName] = [],
        dependsOn: [UnitName] = [],
        needs: [UnitName] = [],
        neededBy: [UnitName] = [],
        requires: [UnitName] = [],
        triggeredBy: [UnitName] = [],
        before: [UnitName] = [],
        after: [UnitName] = [],
        dropIns: [String] = [],
        conditions: [String] = [],
        isOneshot: Bool = false,
        remainsAfterExit: Bool = false,
        hasStopCommand: Bool = false,
        isPlaceholder: Bool = false
    ) {
        self.init()
        self.dependents = dependents
        self.dependsOn = dependsOn
        self.needs = needs
        self.neededBy = neededBy
        self.requires = requires
        self.triggeredBy = triggeredBy
        self.before = before
        self.after = after
        self.dropIns = dropIns
        self.conditions = conditions
        self.isOneshot = isOneshot
        self.remainsAfterExit = remainsAfterExit
        self.hasStopCommand = hasStopCommand
        self.isPlaceholder = isPlaceholder
    }
}

extension UnitState {
    init(
        active: ActiveState = .inactive,
        sub: SubState = .dead,
        hasProcesses: Bool = false,
        hasAddress: Bool = false,
        startAttemptedAt: UInt64 = 0,
        restarts: UInt64 = 0,
        lastStart: LastStart = LastStart()
    ) {
        self.init(active: active, sub: sub, queuedJob: nil)
        self.hasProcesses = hasProcesses
        self.hasAddress = hasAddress
        self.startAttemptedAt = startAttemptedAt
        self.restarts = restarts
        self.lastStart = lastStart
    }
}

extension LastStart {
    init(
        id: String,
        hasBegun: Bool = false,
        isComplete: Bool = false,
        isOver: Bool = true,
        isUndone: Bool = true
    ) {
        self.init()
        self.id = id
        self.hasBegun = hasBegun
        self.isComplete = isComplete
        self.isOver = isOver
        self.isUndone = isUndone
    }
}

extension SwitchState {
    init(
        listed: [UnitName]? = nil,
        markers: [UnitName: Marker] = [:]
    ) {
        self.init()
        self.listed = listed
        self.markers = markers
    }
}
