// SPDX-License-Identifier: Apache-2.0

/// The state of a unit: what systemd says, and what the kernel says.
struct UnitState: Equatable {
    var active = "inactive"
    var sub = "dead"
    /// The type of the queued job, such as `start`; empty without one.
    var job = ""
    /// Whether its control group has processes. Only read if systemd expects none.
    var hasProcesses = false
    var hasAddress = false
    /// When systemd last tried to start it, on the clock of `Grant.since`. Like the next two, it is
    /// only read for a unit that should run.
    var triedAt: UInt64 = 0
    var result = "success"
    var restarts: UInt64 = 0
    /// Only read for a promotion.
    var lastStart = LastStart()

    var isDown: Bool { active == "inactive" || active == "failed" }
    var awaitsRestart: Bool { sub.hasPrefix("auto-restart") }
    /// systemd 257 waits forever in this state if a dependency of the restart has failed.
    var hasLostRestart: Bool { sub == "auto-restart-queued" && job.isEmpty }
    var runs: Bool { !isDown || hasProcesses || hasAddress }
    var hasEnded: Bool { !runs && job.isEmpty }
}

/// An open gate.
struct Grant: Equatable {
    var epoch: UInt64
    /// Microseconds of `CLOCK_MONOTONIC`.
    var since: UInt64
}

/// The contents of the companion's directory; see `SwitchFile`.
struct SwitchState: Equatable {
    var grants: [Side: Grant] = [:]
    var environments: [Side: String] = [:]
    var listed: [String]?
    var markers: [String: Marker] = [:]
    /// The ID of the present start of each unit that has a marker.
    var invocations: [String: String] = [:]
    var isFenced = false
    var hasObjected = false
    var isUpgraded = false
    var inherited: [String] = []

    /// The listed units whose promotion may be in effect.
    var promoted: [String] {
        markers.keys.filter { unit in (listed ?? []).contains { $0 == unit || $0 == unit.template }
        }
        .sorted()
    }

    /// The listed units that are killed at the end of the lease. A demotion may finish, but not a
    /// promotion that has started again since its marker was written.
    var killable: [String] {
        (listed ?? []).filter { unit in
            invocations[unit].map { markers[unit] != .finished($0) } ?? true
        }
    }
}

/// Everything that one step of the supervisor depends on.
struct Observation {
    enum HoldState {
        /// The daemon is away, or this host does not lead. Only the lease page counts.
        case none
        case held
        /// A hand-over waits until the units have ended.
        case letGo
        case lost
    }

    var lease: LeaseTimes?
    var hold = HoldState.none
    /// The variables for the side on which this host is. Empty while it is unsure.
    var environments: [Side: String] = [:]
    /// False stops the units of the leader although this host leads.
    var mayRun = true
    /// Whether the companion has got SIGTERM.
    var isEnding = false
    var files = SwitchState()
    var set = UnitSet([:])
    /// A missing unit has ended.
    var units: [String: UnitState] = [:]
    /// Whether `set` and `units` are complete, and were read after the last change of a gate.
    /// Otherwise they are the last known values, and prove nothing.
    var isCurrent = false

    static let shutdown = "shutdown.target"

    subscript(unit: String) -> UnitState { units[unit] ?? UnitState() }

    var isShuttingDown: Bool { self[Self.shutdown].job == "start" }

    /// The target, its units, and the former units of the leader that have not ended yet.
    func names(_ side: Side) -> [String] {
        let names = [set[side].target] + set[side].units
        guard side == .leader else { return names }
        let former = Set(files.listed ?? []).subtracting(names).sorted()
        return names
            + former.filter { unit in
                !set.isReleased(unit) && instances(of: [unit]).contains { !self[$0].hasEnded }
            }
    }

    /// The same with each template replaced by its instances.
    func all(_ side: Side) -> [String] { instances(of: names(side)) }

    private func instances(of names: [String]) -> [String] {
        names.flatMap { name in
            guard name.isTemplate else { return [name] }
            return units.keys.filter { $0.template == name && !names.contains($0) }.sorted()
        }
    }
}
