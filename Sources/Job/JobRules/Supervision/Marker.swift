// SPDX-License-Identifier: Apache-2.0

// A promotion is a oneshot unit that changes something outside itself, such as a database's role.
// Killing the unit does not undo that; only its stop command, the demotion, does.
//
// electd-switch therefore keeps a marker file for each promotion. It writes the marker before the
// gate opens, and removes it once the gate is closed and the promotion is known to be undone. This
// tells the guard which promotions may be in effect, without asking systemd.
//
//      none ──▶ undone ──▶ begun ──▶ finished ──▶ undone ──▶ none
//          gate opens  starts     exits      stop succeeds  gate closes
//
// If the stop fails and the unit starts again, the marker is `repeated` instead of `begun`.

import JobTypes

/// Records whether a promotion may be in effect.
package enum Marker: Equatable {
    /// The start with this invocation ID is not in effect, but the unit can start again at any
    /// time.
    case undone(String)
    /// The start command has begun, so the promotion may be partly or fully in effect.
    case begun
    /// The start with this invocation ID has succeeded and left no process, so any later process in
    /// the unit belongs to the demotion.
    case finished(String)
    /// The unit has started again, although its last successful start is not known to be undone.
    /// That promotion stays in effect even if the new start fails, as it often does on a primary.
    case repeated

    var isUndone: Bool { if case .undone = self { true } else { false } }

    /// Whether a promotion has succeeded, and no demotion since.
    package var hasSucceeded: Bool {
        switch self {
        case .undone, .begun: false
        case .finished, .repeated: true
        }
    }
}

/// The last start of a promotion, as systemd describes it at one moment.
///
/// The defaults describe a unit that never started. systemd also forgets a unit that has ended
/// without a failure, if no other unit refers to it.
package struct LastStart: Equatable {
    /// The invocation ID.
    package var id = ""
    /// Whether `ExecStart=` was reached.
    package var hasBegun = false
    package var isComplete = false
    package var isOver = true
    /// Whether the stop commands have run since, and have succeeded. A reload of systemd erases this.
    package var isUndone = true
    /// Whether the unit became active, and then stopped without a failure. That also proves that its
    /// stop commands have succeeded, and survives a reload of systemd.
    package var hasStoppedCleanly = false

    package init() {}
}

extension Observation {
    /// The markers that should exist, given the current states of the units.
    var dueMarkers: [UnitName: Marker] {
        var markers: [UnitName: Marker] = [:]
        for unit in all(.leader) + files.markers.keys { markers[unit] = dueMarker(of: unit) }
        return markers
    }

    private func dueMarker(of unit: UnitName) -> Marker? {
        let old = files.markers[unit]
        let state = self[unit]
        let start = self[unit].lastStart
        let isOpen = files.gates[.leader] != nil
        guard set[unit].isPromotion else {
            // If the unit file is gone, systemd can no longer run the demotion. Keep the marker
            // then, unless the promotion was already undone.
            return set[unit].load == .loaded || old?.isUndone == true ? nil : old
        }
        guard isOpen || old != nil else { return nil }
        // `start` is read later than `state`, so both must show that the start has finished. While
        // the unit is still starting, `hasProcesses` is not read and proves nothing.
        if start.isComplete, state.sub == .exited, !state.hasProcesses {
            return .finished(start.id)
        }
        let mayStart = isOpen || !state.isDown
        let isDemoted: Bool = start.isUndone || start.hasStoppedCleanly
        if isDemoted || old == .undone(start.id) || (old == nil && start.isOver) {
            return mayStart ? .undone(start.id) : nil
        }
        if !start.hasBegun, old?.isUndone ?? true { return mayStart ? old ?? .undone("") : nil }
        if old == .finished(start.id) { return old }
        return old?.hasSucceeded == true ? .repeated : .begun
    }
}
