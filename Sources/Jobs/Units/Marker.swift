// SPDX-License-Identifier: Apache-2.0

// A promotion has a marker from before its gate opens until it is known to be undone behind the
// closed gate. The guard reads only markers, so it knows every promotion that can have started.
//
//      none ──▶ undone ──▶ begun ──▶ finished ──▶ undone ──▶ none
//          gate opens  starts     exits      stop succeeds  gate closes

package enum Marker: Equatable {
    /// Nothing is left of the start with this ID, but the unit can start again at any time.
    case undone(String)
    case begun
    /// The start with this ID has succeeded and left no process, so a later process is the demotion.
    case finished(String)

    var isUndone: Bool { if case .undone = self { true } else { false } }
    var isFinished: Bool { if case .finished = self { true } else { false } }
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

    package init() {}
}

extension Observation {
    /// The markers that fit the present states.
    var dueMarkers: [String: Marker] {
        var markers: [String: Marker] = [:]
        for unit in all(.leader) + files.markers.keys { markers[unit] = dueMarker(of: unit) }
        return markers
    }

    private func dueMarker(of unit: String) -> Marker? {
        let (old, state, start) = (files.markers[unit], self[unit], self[unit].lastStart)
        let isOpen = files.gates[.leader] != nil
        guard set[unit].isPromotion else {
            // Without its file, a unit has lost its demotion.
            return set[unit].load == "loaded" || old?.isUndone == true ? nil : old
        }
        guard isOpen || old != nil else { return nil }
        // The start is read after the state, and only the state `exited` has a count of processes.
        if start.isComplete, state.sub == "exited", !state.hasProcesses {
            return .finished(start.id)
        }
        let mayStart = isOpen || !state.isDown
        if start.isUndone || old == .undone(start.id) || (old == nil && start.isOver) {
            return mayStart ? .undone(start.id) : nil
        }
        if !start.hasBegun, old?.isUndone ?? true { return mayStart ? old ?? .undone("") : nil }
        return old == .finished(start.id) ? old : .begun
    }
}
