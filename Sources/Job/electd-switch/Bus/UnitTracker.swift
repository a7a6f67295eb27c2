// SPDX-License-Identifier: Apache-2.0

import ElectTypes
import JobRules
import JobTypes
import SystemdBus

/// Decides what to ask systemd, and derives the units and their states from its events and replies.
/// It does no I/O and has no clock: `UnitWatch` performs the queries, and tests answer them from
/// recordings.
///
/// The work is done in turns. After `beginTurn`, the caller answers each `nextQuery` until there is
/// none. A turn asks only for what an event has outdated:
///
///     events ─▶ definitions ─▶ states ─▶ kernel ─▶ events ─▶ newcomers ─▶ properties ─▶ events
///               after a reload
///
/// A turn that takes too long ends early, so that electd-switch can check its lease. Its answers
/// are kept for the next turn.
struct UnitTracker {
    /// A request for information, which the caller answers by calling a `record` method.
    enum Query: Equatable {
        /// All events that have arrived; answered with `record(_:)`.
        case events
        /// The units that have a gate drop-in on disk; answered with `recordGatedUnits`.
        case gatedUnits
        /// The dependencies and settings of a unit; answered with `recordDefinition`.
        case definition(of: UnitName)
        /// The current states and queued jobs of these units; answered with `recordStates`.
        case states(of: [UnitName])
        /// The control groups of `units`, and the virtual IPs of those that systemd regards as
        /// `idle`; answered with `recordKernelState`.
        case kernelState(units: [UnitName], idle: [UnitName])
        /// Answered with `recordProperties`.
        case properties(PropertyQuery, of: UnitName)
    }

    /// What the kernel knows about the units, whatever systemd believes.
    struct KernelState {
        var withProcesses: Set<UnitName> = []
        var withAddress: Set<UnitName> = []
        var frozen: Set<UnitName> = []
    }

    /// What the turn does next.
    private enum Stage {
        case firstEvents, planning
        case definitions(unread: ArraySlice<UnitName>)
        case states, kernelState, laterEvents, newcomers
        case properties(ArraySlice<Query>)
        case concluding
        case finished(isCurrent: Bool)
    }

    private static let turnLength = TimeSpan.milliseconds(50)
    /// While the job runs, states are read no more often than this, so that the queries do not
    /// slow down its start.
    private static let pollInterval = TimeSpan.milliseconds(100)
    /// All states are read again after this time. systemd sends no events if it hangs, and holds them
    /// back from all clients while any one of them does not read.
    private static let probeInterval = TimeSpan.seconds(5)

    private(set) var definitions: UnitDefinitions
    private(set) var states: [UnitName: UnitState] = [:]
    var scopes: NewScopes
    private var properties = PropertyCache()
    private var stopTracker = StopTracker()
    private var reloads: [UnitName: Int] = [:]
    /// The units that have begun a reload, and have not been active since. If such a unit is down,
    /// systemd has stopped it without running its `ExecStop=`.
    private var unfinishedReloads: Set<UnitName> = []
    /// The units for which `UnitState.hasCompletedRun` is true. They are also collected from
    /// events, because systemd erases a unit's result when it starts the unit again.
    private var completed: Set<UnitName> = []

    private var files = SwitchState()
    private var stage = Stage.finished(isCurrent: false)
    private var areStatesStale = true
    private var readAt = Instant.zero
    private var probeAt = Instant.zero
    private var turnEnd = Instant.zero

    init(_ definitions: UnitDefinitions, activeScopes: Set<UnitName> = []) {
        self.definitions = definitions
        scopes = NewScopes(active: activeScopes)
    }

    var set: UnitSet { definitions.set }

    /// Whether the last turn has brought `set` and `states` up to date.
    var isCurrent: Bool { if case .finished(true) = stage { true } else { false } }

    /// Whether another turn is needed even if no further event arrives.
    var hasWork: Bool { areStatesStale || definitions.isStale || definitions.hasNewcomers }

    // The course of a turn.

    mutating func beginTurn(_ files: SwitchState) {
        // A gate has opened or closed, so forget how the units started and stopped before.
        if files.gates != self.files.gates {
            properties = PropertyCache()
            areStatesStale = true
            completed = []
            stopTracker.keepOnly([])
        }
        self.files = files
        stage = .firstEvents
    }

    /// Returns nil at the end of the turn.
    mutating func nextQuery(at now: Instant) -> Query? {
        while true {
            if case .finished = stage { return nil }
            if let query = advance(at: now) { return query }
        }
    }

    /// Ends the turn without a result, because systemd has not replied or the time is up.
    mutating func abortTurn() {
        areStatesStale = true
        stage = .finished(isCurrent: false)
    }

    /// Advances the turn by one step, and returns the query for that step if it needs one.
    private mutating func advance(at now: Instant) -> Query? {
        switch stage {
        case .firstEvents:
            probeIfDue(at: now)
            stage = .planning
            return .events
        case .planning: return plan(at: now)
        case .definitions(let unread): return nextDefinition(of: unread, at: now)
        case .states:
            stage = .kernelState
            return .states(of: definitions.watched.union(definitions.relatedUnits).sorted())
        case .kernelState:
            stage = .laterEvents
            return kernelQuery
        case .laterEvents:
            // Restart the time limit. Otherwise, on a host where listing the states takes a whole
            // turn, the later stages would never be reached.
            turnEnd = now + Self.turnLength
            stage = .newcomers
            // A reload or a job that came before these states may have changed the set.
            return .events
        case .newcomers: return nextNewcomer(at: now)
        case .properties(let queries):
            stage = .properties(queries.dropFirst())
            if let query = queries.first { return ifTimeRemains(query, at: now) }
            properties.add(to: &states, detailed: detailedUnits, in: set)
            readAt = now
            stage = .concluding
            return .events
        case .concluding:
            addHistories()
            stage = .finished(isCurrent: true)
            return nil
        case .finished: return nil
        }
    }

    private mutating func probeIfDue(at now: Instant) {
        guard !hasWork, !set.leader.units.isEmpty, probeAt <= now else { return }
        probeAt = now + Self.probeInterval
        properties = PropertyCache()
        areStatesStale = true
    }

    private mutating func plan(at now: Instant) -> Query? {
        guard hasWork else {
            stage = .finished(isCurrent: true)
            // Poll the kernel while a stopped unit still has processes or a virtual IP, because no
            // event announces that they are gone.
            return states.values.contains { $0.isDown && $0.runs } ? kernelQuery : nil
        }
        if files.gates[.leader] != nil, now < readAt + Self.pollInterval {
            stage = .finished(isCurrent: false)
            return nil
        }
        turnEnd = now + Self.turnLength
        stage = .states
        return definitions.isStale ? .gatedUnits : nil
    }

    private mutating func nextDefinition(of units: ArraySlice<UnitName>, at now: Instant) -> Query?
    {
        let unread = units.drop(while: definitions.contains)
        if let unit = unread.first {
            stage = .definitions(unread: unread.dropFirst())
            return ifTimeRemains(.definition(of: unit), at: now)
        }
        let missing = definitions.rebuildSet(listed: files.listed ?? [])
        stage = missing.isEmpty ? .states : .definitions(unread: missing[...])
        return nil
    }

    private mutating func nextNewcomer(at now: Instant) -> Query? {
        // During a shutdown systemd queues a job for every unit, but starts none of electd's units,
        // so reading their definitions would only waste time.
        if states[Observation.shutdown]?.queuedJob == .start { definitions.ignoreNewcomers() }
        if let unit = definitions.nextNewcomer() {
            return ifTimeRemains(.definition(of: unit), at: now)
        }
        if definitions.isStale {
            abortTurn()
        } else {
            let due = properties.dueQueries(for: states, detailed: detailedUnits, definitions)
            stage = .properties(due[...])
        }
        return nil
    }

    private mutating func ifTimeRemains(_ query: Query, at now: Instant) -> Query? {
        if now < turnEnd { return query }
        abortTurn()
        return nil
    }

    /// The units whose `UnitState.Details` the rules need.
    private var detailedUnits: Set<UnitName> {
        files.gates.keys.reduce(into: []) { units, side in
            units.formUnion(self.set[side].observed)
            units.formUnion(self.set[side].units.filter { states[$0]?.active == .failed })
            units.formUnion(states.filter { !$1.isDown && self.set.isScheduled($0) }.keys)
        }
    }

    private var kernelQuery: Query {
        let instances = Set(states.keys).subtracting(definitions.relatedUnits)
        let units = definitions.watched.union(instances).sorted()
        return .kernelState(units: units, idle: units.filter(isIdle))
    }

    /// Whether systemd expects no process in the unit.
    private func isIdle(_ unit: UnitName) -> Bool {
        states[unit].map { $0.isDown || $0.sub == .exited } ?? true
    }

    /// Adds to the states what only the events have shown.
    private mutating func addHistories() {
        stopTracker.keepOnly(set.leader.observed.union(set.follower.observed))
        stopTracker.addHistories(to: &states)
        for (unit, state) in states where state.hasCompletedRun { completed.insert(unit) }
        for (unit, count) in reloads { states[unit]?.reloads = count }
        for unit in unfinishedReloads { states[unit]?.lastStart.hasStoppedCleanly = false }
        for unit in completed { states[unit]?.hasCompletedRun = true }
    }

    // The caller's own actions.

    /// Records a new connection to systemd, and the stop jobs that are already queued. All
    /// definitions are read again, because a daemon-reload may have been missed.
    mutating func recordConnection(stops: [(id: UInt64, unit: UnitName)]) {
        stopTracker.recordConnection(stops: stops)
        record(.reload)
    }

    /// Applies a new value of `Fence=`.
    mutating func recordFence(_ units: [UnitName]) {
        guard units != definitions.configuredFence else { return }
        definitions.configuredFence = units
        definitions.invalidate()
    }

    mutating func recordRequest(_ job: QueuedJob, at now: Instant) {
        areStatesStale = true
        if job == .start { readAt = now }
    }

    // The answers to queries.

    mutating func record(_ event: UnitEvent) {
        switch event {
        case .reload:
            definitions.invalidate()
            properties.invalidateSockets()
        case .changed(let unit, let state, let job):
            if let state { scopes.record(state, of: unit) }
            guard invalidate(unit), let state else { return }
            let isReloading = state == .reloading
            if isReloading {
                reloads[unit, default: 0] += 1
                unfinishedReloads.insert(unit)
            } else if state == .active {
                unfinishedReloads.remove(unit)
            }
            stopTracker.observeState(
                of: unit,
                isDown: state.isDown,
                isReloading: isReloading,
                job: job
            )
        case .exited(let unit, let isClean, let runTime):
            guard invalidate(unit) else { return }
            let isComplete = isClean && .microseconds(runTime) >= JobTimeout.steadyRun
            if isComplete { completed.insert(unit) } else { completed.remove(unit) }
        case .jobEnded(let job, let unit, let result):
            invalidate(unit)
            stopTracker.recordEnd(of: job, for: unit, result: result)
        case .jobQueued(let job, let unit):
            if invalidate(unit) {
                stopTracker.recordQueued(job, for: unit)
            } else {
                definitions.addNewcomer(unit)
            }
        }
    }

    /// Marks the unit's state as outdated. Returns false if the unit does not concern electd.
    @discardableResult
    private mutating func invalidate(_ unit: UnitName) -> Bool {
        guard definitions.isRelevant(unit) else { return false }
        properties.invalidate(unit)
        areStatesStale = true
        // Read a promotion unit without the usual delay, because its next start erases the result of
        // its stop command (the demotion).
        if set[unit].isPromotion { readAt = .zero }
        return true
    }

    mutating func recordGatedUnits(_ gated: [UnitName]) {
        let listed = (files.listed ?? []).filter { !$0.isTemplate }
        stage = .definitions(unread: ArraySlice(definitions.configuredFence + listed + gated))
    }

    /// Answers `Query.definition`. If `unit` is an alias, `realName` is the unit that it refers to.
    mutating func recordDefinition(_ facts: UnitFacts, of unit: UnitName, realName: UnitName) {
        definitions.record(facts, of: unit, realName: realName)
        if case .newcomers = stage { definitions.admitIfDependent(unit, loaded: Set(states.keys)) }
    }

    mutating func recordStates(_ units: [ListedUnit]) {
        states = [:]
        areStatesStale = false
        for unit in units {
            states[unit.name] = UnitState(
                active: unit.active,
                sub: unit.sub,
                queuedJob: unit.queuedJob
            )
        }
    }

    mutating func recordKernelState(_ kernel: KernelState) {
        for unit in kernel.frozen { states[unit]?.isFrozen = true }
        // systemd may no longer list a unit that has left processes or a virtual IP behind.
        for unit in kernel.withProcesses.union(kernel.withAddress) where states[unit] == nil {
            states[unit] = UnitState()
        }
        for unit in states.keys where isIdle(unit) && !definitions.relatedUnits.contains(unit) {
            states[unit]?.hasProcesses = kernel.withProcesses.contains(unit)
            states[unit]?.hasAddress = kernel.withAddress.contains(unit)
        }
    }

    mutating func recordProperties(
        _ values: [String: BusValue],
        for query: PropertyQuery,
        of unit: UnitName
    ) {
        properties.record(values, for: query, of: unit, in: states[unit] ?? UnitState())
    }
}
