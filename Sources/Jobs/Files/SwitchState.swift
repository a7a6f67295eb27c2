// SPDX-License-Identifier: Apache-2.0

/// The contents of a gate: the file without which systemd refuses to start a unit.
package struct OpenGate: Equatable {
    package var epoch: UInt64
    /// When the gate opened, in microseconds of `CLOCK_MONOTONIC`.
    package var since: UInt64

    package init(epoch: UInt64, since: UInt64) { (self.epoch, self.since) = (epoch, since) }
}

/// The containers that provably belong to units of the leader, and so are ended with them.
package struct Containers: Equatable {
    /// The unit that has started each scope.
    package var owners: [String: String] = [:]

    package init() {}
}

/// The contents of the companion's directory; see `SwitchFile`.
package struct SwitchState: Equatable {
    /// The stage of the leader's units. It follows from the files alone, so electd-switch can crash
    /// after any action, and its next run continues.
    ///
    ///     down ── held ──▶ opening ── lease checked ──▶ up ── reason to stop ──▶ stopping ──▶ down
    ///                         ▲                                                     │   all ended
    ///                         └──────────────── hand-over aborted ──────────────────┘
    enum Phase {
        /// No unit is listed, so none runs, and a hand-over need not wait.
        case down
        /// The units are listed, and the gate is prepared. Another check of the lease opens it, or
        /// leads to `stopping`. If no electd-switch returns to make that check, the host becomes unready.
        case opening(OpenGate)
        /// systemd may start the units, and keeps them running even if electd-switch dies.
        case up(OpenGate)
        /// The gate is closed, and the listed units may still run.
        case stopping
    }

    package var gates: [Side: OpenGate] = [:]
    package var opening: OpenGate?
    package var notes: [String: UnitNote] = [:]
    package var environments: [Side: String] = [:]
    package var listed: [String]?
    package var containers = Containers()
    package var markers: [String: Marker] = [:]
    /// The ID of the present start of each unit that has a marker.
    package var invocations: [String: String] = [:]
    package var isFenced = false
    package var hasObjected = false
    package var isUpgraded = false
    package var inherited: [String] = []

    package init() {}

    var phase: Phase {
        if let opening { return .opening(opening) }
        if let gate = gates[.leader] { return .up(gate) }
        return listed == nil ? .down : .stopping
    }

    /// The listed units whose promotion may be in effect. A promotion is a oneshot unit that changes
    /// something outside itself, such as a database's role; its stop command is the demotion.
    package var promoted: [String] {
        markers.keys.filter { unit in (listed ?? []).contains { $0 == unit || $0 == unit.template }
        }
        .sorted()
    }

    /// The listed units that are killed at the end of the lease. A unit that runs its demotion is
    /// spared. If it has started again since its marker was written, its process is a promotion instead.
    package var unitsToKill: [String] {
        (listed ?? []).filter { unit in
            invocations[unit].map { markers[unit] != .finished($0) } ?? true
        }
    }
}
