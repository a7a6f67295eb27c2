// SPDX-License-Identifier: Apache-2.0

@testable import JobRules

// Short ways to write the values that the companion fills in field by field.

extension UnitFacts {
    init(
        dependents: [String] = [],
        dependsOn: [String] = [],
        needs: [String] = [],
        neededBy: [String] = [],
        requires: [String] = [],
        triggeredBy: [String] = [],
        before: [String] = [],
        after: [String] = [],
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
        active: String = "inactive",
        sub: String = "dead",
        hasProcesses: Bool = false,
        hasAddress: Bool = false,
        triedAt: UInt64 = 0,
        restarts: UInt64 = 0,
        lastStart: LastStart = LastStart()
    ) {
        self.init(active: active, sub: sub, job: "")
        self.hasProcesses = hasProcesses
        self.hasAddress = hasAddress
        self.triedAt = triedAt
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
        listed: [String]? = nil,
        markers: [String: Marker] = [:],
        inherited: [String] = []
    ) {
        self.init()
        self.listed = listed
        self.markers = markers
        self.inherited = inherited
    }
}
