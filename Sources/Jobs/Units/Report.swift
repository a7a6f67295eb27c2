// SPDX-License-Identifier: Apache-2.0

// The lines of the `UnitReport`, from the same observation as the decisions of the supervisor.

extension Observation {
    /// The line that says for which epoch the other lines hold.
    package var targetLine: [UnitReport.Line] {
        // A unit with `PartOf=` stays in the set after it was disabled, but nothing starts it.
        let hasMember = self.set.leader.members.contains(where: { !isMasked($0) })
        let isRunning = all(.leader).dropFirst().contains(where: { !self[$0].hasEnded })
        guard hasMember || (isRunning && files.listed != nil) else { return [] }
        let closed: UnitReport.Gate = files.listed == nil ? .closed : .ending
        let gate = files.gates[.leader].map { .open(epoch: $0.epoch) } ?? closed
        return [.init(set.leader.target, is: .target(gate))]
    }

    /// One line for the state of each unit.
    package var states: [UnitReport.Line] {
        Side.allCases.flatMap { side in
            all(side).dropFirst().map { .init($0, is: statement(on: $0, side)) }
        }
    }

    /// The first unit of the leader that fails. One that was stopped by hand does not count.
    var failure: UnitReport.Line? {
        files.gates[.leader] == nil ? nil : UnitReport(states).firstFailure
    }

    private func isMasked(_ unit: String) -> Bool {
        self.set[unit].load == "masked" && self[unit].isDown
    }

    private func statement(on unit: String, _ side: Side) -> UnitReport.Statement {
        let (state, facts) = (self[unit], set[unit])
        guard files.gates[side] != nil else { return statement(behindClosedGate: unit, side) }
        if isMasked(unit), set[side].members.contains(unit) { return .masked }
        guard set[side].expected.contains(unit), facts.load != "masked" else {
            return state.isDown ? .idle : .running
        }
        if state.awaitsRestart { return .failed(state: "restarting", reason: state.result) }
        if state.job == "stop" { return .stoppedByHand }
        func failed(_ reason: String) -> UnitReport.Statement {
            .failed(state: state.active, reason: reason)
        }
        if state.active == "deactivating" {
            // The unit ends by itself, or for a restart.
            return state.job.isEmpty && state.result != "success" ? failed(state.result) : .starting
        }
        guard let downReason = downReason(of: unit, side) else {
            if isScriptWithoutProcess(unit) { return .runningWithoutProcess }
            let isAtWork = !state.isDown && (state.active != "activating" || facts.isTask)
            return isAtWork ? .running : .starting
        }
        return switch downReason {
        case _ where facts.load != "loaded": failed(facts.load)
        case .notStarted: .notStarted(state: state.active)
        case .noProcess: failed("no-process")
        case .failed where state.refusal != nil: failed(state.refusal?.rawValue ?? "")
        case .failed where !unit.isService: failed("start-failed")
        case .failed: failed(state.result == "success" ? "exited" : state.result)
        case .stopped where facts.isTask: .idle
        case .stopped where state.refusal == .condition: .skipped
        case .stopped(let cause?) where hasFailed(cause, side): failed("dependency")
        case .stopped(let cause?) where !self[cause].hasEnded: .starting
        case .stopped: .stoppedByHand
        }
    }

    /// Whether a dependency has failed that has no line of its own.
    private func hasFailed(_ unit: String, _ side: Side) -> Bool {
        let state = self[unit]
        let isGone = unit.isService ? state.active == "failed" || state.awaitsRestart : state.isDown
        return isGone && !set[side].expected.contains(unit)
    }

    private func statement(behindClosedGate unit: String, _ side: Side) -> UnitReport.Statement {
        let state = self[unit]
        let isAwaited =
            side == .leader
            ? files.listed != nil && lease != nil && !state.hasEnded
            : files.gates[.leader] == nil && state.runs
        if isAwaited { return .stopping(remnant(of: unit)) }
        if state.runs {
            let kind: UnitReport.Kind = files.inherited.contains(unit) ? .inherited : .stray
            return .finding(kind, detail: set[side].chain(to: unit))
        }
        return files.markers[unit] == nil || files.isFenced
            ? .idle : .finding(.undemoted, detail: "")
    }

    private func remnant(of unit: String) -> UnitReport.Remnant {
        let state = self[unit]
        if state.awaitsStop { return .awaitsOtherUnit }
        if !state.isDown { return unit.isMount ? .mount : .state(state.active) }
        return state.hasProcesses ? .processes : state.hasAddress ? .address : .queuedJob
    }
}
