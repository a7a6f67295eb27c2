// SPDX-License-Identifier: Apache-2.0

// The lines of the `UnitReport`, from the same observation as the decisions of the supervisor.

package import ElectTypes

extension Observation {
    private static let stopped = "inactive stopped"
    static let noProcess = "no-process"
    static let waiting = "stops after another unit"

    /// One line for the state of each unit.
    package var states: [UnitReport.Line] {
        Side.allCases.flatMap { side in
            all(side).dropFirst().map { line(of: $0, side) }
        }
    }

    /// The first unit of the leader that fails, and how. One that was stopped by hand does not.
    package var failure: String? {
        guard files.gates[.leader] != nil else { return nil }
        let failures = states.filter { $0.kind == .missing && $0.detail != Self.stopped }
            .map { "\($0.unit) \($0.detail)" }
        // A unit that was not started may wait for the one that fails.
        return failures.first { !$0.hasSuffix(" not-started") } ?? failures.first
    }

    private func line(of unit: String, _ side: Side) -> UnitReport.Line {
        let (state, facts) = (self[unit], set[unit])
        guard files.gates[side] != nil else { return line(ofClosed: unit, side) }
        if isMasked(unit), set[side].members.contains(unit) { return .init(.idle, unit, "masked") }
        guard set[side].expected.contains(unit), facts.load != "masked" else {
            return .init(state.isDown ? .idle : .running, unit)
        }
        if state.awaitsRestart { return .init(.missing, unit, "restarting \(state.result)") }
        if state.job == "stop" { return .init(.missing, unit, Self.stopped) }
        if state.active == "deactivating" {
            // It ends by itself, or for a restart.
            guard state.job.isEmpty, state.result != "success" else {
                return .init(.starting, unit)
            }
            return .init(.missing, unit, "deactivating \(state.result)")
        }
        guard let downReason = downReason(of: unit, side) else {
            let isAtWork = !state.isDown && (state.active != "activating" || facts.isTask)
            if isScriptWithoutProcess(unit) { return .init(.running, unit, Self.noProcess) }
            return .init(isAtWork ? .running : .starting, unit)
        }
        let reason: String
        switch downReason {
        case _ where facts.load != "loaded": reason = facts.load
        case .notStarted: reason = "not-started"
        case .noProcess: reason = Self.noProcess
        case .failed where state.refusal != nil: reason = state.refusal?.rawValue ?? ""
        case .failed where !unit.isService: reason = "start-failed"
        case .failed: reason = state.result == "success" ? "exited" : state.result
        case .stopped where facts.isTask: return .init(.idle, unit)
        case .stopped where state.refusal == .condition: return .init(.idle, unit, "skipped")
        case .stopped(let cause?) where hasFailed(cause, side): reason = "dependency"
        case .stopped(let cause?) where !self[cause].hasEnded: return .init(.starting, unit)
        case .stopped: return .init(.missing, unit, Self.stopped)
        }
        return .init(.missing, unit, "\(state.active) \(reason)")
    }

    /// Whether a dependency has failed that has no line of its own.
    private func hasFailed(_ unit: String, _ side: Side) -> Bool {
        let state = self[unit]
        let isGone = unit.isService ? state.active == "failed" || state.awaitsRestart : state.isDown
        return isGone && !set[side].expected.contains(unit)
    }

    private func line(ofClosed unit: String, _ side: Side) -> UnitReport.Line {
        let state = self[unit]
        let isAwaited =
            side == .leader
            ? files.listed != nil && lease != nil && !state.hasEnded
            : files.gates[.leader] == nil && state.runs
        if isAwaited {
            var what = state.hasAddress ? "has left its address" : "has a queued job"
            if state.hasProcesses { what = "has left processes" }
            if !state.isDown { what = unit.isMount ? "is still mounted" : "is \(state.active)" }
            if state.awaitsStop { what = Self.waiting }
            return .init(.stopping, unit, what)
        }
        if state.runs {
            let kind: UnitReport.Kind = files.inherited.contains(unit) ? .inherited : .stray
            return .init(kind, unit, set[side].chain(to: unit))
        }
        return .init(files.markers[unit] == nil || files.isFenced ? .idle : .undemoted, unit)
    }
}

extension UnitSet {
    /// Every host has these, and the sandbox of a service requires them.
    private static let systemMounts: Set = [
        "-", "usr", "var", "tmp", "var-tmp", "var-lib", "var-log", "var-cache", "run", "home",
    ]

    /// The faults of the set-up, and the limits that apply to it; see LIMITS in electd-switch(8).
    package func limits(runtime: String = SwitchFile.defaultRuntime) -> [UnitReport.Line] {
        var lines = fenceFaults
        if !leader.units.contains(where: { self[$0].isPromotion }) {
            lines += fence.map { .init(.idleFence, $0) }
        }
        for side in Side.allCases {
            let group = self[side]
            lines += group.vital.map {
                .init(isVital($0) ? .vital : .link, $0, group.chain(to: $0))
            }
            for unit in group.units where self[unit].hasFile {
                let facts = self[unit]
                if unit.isMount, case let early = services(of: group, without: unit), !early.isEmpty
                {
                    lines.append(.init(.unordered, unit, early.joined(separator: " ")))
                }
                if !facts.conditions.contains(side.gate.path(runtime: runtime)) {
                    lines.append(.init(.ungated, unit))
                }
                // A skipped start ends the run of a timer, but a socket or path tries until it fails.
                for trigger in facts.triggeredBy
                where !trigger.hasSuffix(".timer") && group.parents[trigger] == nil
                    && self[trigger].bootTarget != nil
                {
                    lines.append(.init(.trigger, trigger, "\(unit) \(group.target)"))
                }
                if group.members.contains(unit) {
                    // Debian starts no disabled script after an upgrade.
                    if let other = facts.bootTarget, !facts.isScript {
                        lines.append(.init(.alsoEnabled, unit, "\(other) \(group.target)"))
                    }
                } else if facts.dropIns.contains(DropIn.memberName(side)), unit == unit.template {
                    // Any instance that systemd has ever loaded has the lines of its template.
                    lines.append(.init(.notEnabled, unit))
                }
            }
        }
        return lines + leader.units.flatMap(limits(of:))
    }

    private func limits(of unit: String) -> [UnitReport.Line] {
        let facts = self[unit]
        var lines = facts.needs.sorted().filter(isOutside).map {
            UnitReport.Line(.outside, $0, unit)
        }
        if follower.units.contains(unit) { lines.append(.init(.bothTargets, unit)) }
        if let escape = facts.escape { lines.append(.init(.escapes, unit, escape)) }
        if let repetition = facts.repetition { lines.append(.init(.repeats, unit, repetition)) }
        let isUsed = leader.expected.contains(unit) || !facts.triggeredBy.isEmpty
        if facts.isPromotion, isUsed, fence.isEmpty { lines.append(.init(.unfenced, unit)) }
        if unit.isMount { lines.append(.init(.mount, unit)) }
        return lines
    }

    /// The services that can start before the mount, or after it has failed. electd cannot know
    /// which of them keep data there, and an order that it guessed could block the mount forever.
    private func services(of group: Group, without mount: String) -> [String] {
        let earlier = search(from: [mount]) { self[$0].after }.units
        let dependent = search(from: [mount]) { unit in
            group.units.filter { self[$0].after.contains(unit) && self[$0].requires.contains(unit) }
        }
        return group.units.filter { unit in
            unit.isService && unit.floatingAddress == nil && self[unit].hasFile
                && !self[unit].isPlaceholder && !earlier.contains(unit)
                && !dependent.units.contains(unit)
        }
    }

    /// Whether a unit that the job needs starts on every host, and may not be meant to.
    private func isOutside(_ unit: String) -> Bool {
        guard leader.parents[unit] == nil, !unit.hasPrefix("systemd-") else { return false }
        if unit.isMount { return !Self.systemMounts.contains(unit.stem) }
        let facts = self[unit]
        let isDaemon =
            unit.isService && facts.hasFile && !facts.isOneshot && facts.bootTarget == nil
        return (isDaemon || unit.hasSuffix(".socket")) && !isVital(unit) && !fence.contains(unit)
    }
}
