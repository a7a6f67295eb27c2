// SPDX-License-Identifier: Apache-2.0

import Control
import JobRules
import Linux
import Systemd

/// Keeps the set of units and their states up to date. It asks systemd after an event: for the
/// definitions after a reload, and for all states with one call when a unit has changed.
struct UnitWatch: ~Copyable {
    /// The service manager usually replies within milliseconds. The limit of a call begins here, and
    /// doubles after each failure as far as the caller has time.
    static let limit = Span.milliseconds(200)
    /// Long work is spread over turns of this length, for the same reason.
    private static let turn = Span.milliseconds(50)
    /// While the job runs, states are read no more often than this, so that systemd starts it first.
    private static let pollInterval = Span.milliseconds(100)

    /// All states are read again after this time. systemd sends no events if it hangs, and holds them
    /// back from all clients while any one of them does not read.
    private static let probeInterval = Span.seconds(5)

    private(set) var set: UnitSet
    private(set) var states: [UnitName: UnitState] = [:]
    /// Counts the changes of `set`.
    private(set) var generation = 0
    /// Why the last `update` could not reach systemd.
    private(set) var error: BusError?

    /// When the present connection began; see `Observation.listensSince`.
    private(set) var listensSince: UInt64 = 0

    private let configuredFence: [UnitName]
    private var bus: UnitBus?
    private var facts: [UnitName: UnitFacts] = [:]
    private var realNames: [UnitName: UnitName] = [:]
    private var watched: Set<UnitName> = []
    /// Units outside the set that got a job. systemd may have loaded them only now.
    private var newcomers: Set<UnitName> = []
    /// The units outside the set that can stop the job or delay its start.
    private var neighbours: Set<UnitName> = []
    /// The units that are starting, by their events.
    private var starting: Set<UnitName> = []
    private var activeScopes = ControlGroups.scopes
    private var newScopes: [UnitName: Set<UnitName>] = [:]
    private var reloads: [UnitName: Int] = [:]
    private var log = JobLog()
    /// See `UnitState.hasCompletedRun`. The next start erases the result, so events count too.
    private var completed: Set<UnitName> = []
    /// Each with the state in which it was read, because a state can arrive before its event.
    private var details: [UnitName: (sub: SubState, job: QueuedJob?, details: UnitState.Details)] =
        [:]
    private var lastStarts: [UnitName: (sub: SubState, start: LastStart)] = [:]
    private var containers = Containers()
    private var gates: [Side: OpenGate] = [:]
    private var isSetStale = true
    private var areStatesStale = true
    private var readAt = Instant.zero
    private var probeAt = Instant.zero
    private var turnEnd = Instant.zero
    private var limit = Self.limit
    /// Feeds the watchdog between the calls of a slow turn.
    private let notifier = Notifier()

    init(of instance: Instance, target: UnitName, fence: [UnitName]) {
        self.set = UnitSet([:], of: instance, target: target)
        configuredFence = fence
    }

    var descriptor: Int32? { mutating get { bus?.descriptor } }

    /// Whether systemd does not answer, and the leader may have units.
    var isMissed: Bool { error != nil && (generation == 0 || !self.set.leader.units.isEmpty) }

    /// Whether `update` has something to read.
    var hasWork: Bool { isSetStale || areStatesStale || !newcomers.isEmpty }

    /// The scopes that have begun since the last call, each with the units that were starting then.
    mutating func takeNewScopes() -> [UnitName: Set<UnitName>] {
        defer { newScopes = [:] }
        return newScopes
    }

    // The supervisor repeats a request that has no effect, so errors need no handling here.

    mutating func start(_ unit: UnitName, alone: Bool = false) {
        try? bus?.start(unit, alone: alone)
        areStatesStale = true
        readAt = .now()
    }

    mutating func restart(_ unit: UnitName) {
        try? bus?.restart(unit)
        areStatesStale = true
    }

    mutating func stop(_ unit: UnitName, alone: Bool) {
        try? bus?.stop(unit, alone: alone)
        areStatesStale = true
    }

    mutating func thaw(_ unit: UnitName) { try? bus?.thaw(unit) }

    mutating func reload() {
        try? bus?.reload()
        forget()
    }

    /// Returns whether `set` and `states` are current.
    ///
    /// - Parameter timeout: how long one call may take at most.
    mutating func update(_ files: SwitchState, timeout: Span = limit) -> Bool {
        let backoff = Backoff(from: Self.limit, to: max(Self.limit, timeout))
        limit = error == nil ? min(limit, backoff.limit) : backoff.delay(after: limit)
        bus?.setLimit(limit)
        containers = files.containers
        if files.gates != gates {
            gates = files.gates
            details = [:]
            lastStarts = [:]
            areStatesStale = true
            completed = []
            log.keepOnly([])
        }
        do throws(BusError) {
            let isCurrent = try read(files)
            error = nil
            return isCurrent
        } catch {
            self.error = error
            areStatesStale = true
            return false
        }
    }

    private mutating func read(_ files: SwitchState) throws(BusError) -> Bool {
        if bus == nil {
            let connected = try UnitBus(limit: limit, needsEvents: true)
            listensSince = monotonicMicroseconds()
            log.recordConnection(stops: try connected.stopJobs())
            bus = consume connected
            forget()
        }
        if !hasWork, !set.leader.units.isEmpty, probeAt <= .now() {
            probeAt = .now() + Self.probeInterval
            details = [:]
            lastStarts = [:]
            areStatesStale = true
        }
        try readEvents()
        guard hasWork else {
            if states.values.contains(where: { $0.isDown && $0.runs }) { readEvidence() }
            return true
        }
        if gates[.leader] != nil, .now() < readAt + Self.pollInterval { return false }
        beginTurn()
        if isSetStale, try !readSet(files) { return false }
        try readStates()
        // If the states alone took a whole turn, nothing else would ever be read.
        beginTurn()
        // A reload or a job that came before these states may have changed the set.
        try readEvents()
        guard try readNewcomers(), !isSetStale, try readLastStarts(), try readDetails() else {
            areStatesStale = true
            return false
        }
        readAt = .now()
        try readEvents()
        log.keepOnly(set.leader.observed.union(set.follower.observed))
        log.complete(&states)
        for (unit, state) in states where state.hasCompletedRun { completed.insert(unit) }
        for (unit, count) in reloads { states[unit]?.reloads = count }
        for unit in completed { states[unit]?.hasCompletedRun = true }
        return true
    }

    private mutating func forget() {
        facts = [:]
        newcomers = []
        isSetStale = true
        details = details.filter { !$0.key.isSocket }
    }

    private mutating func readEvents() throws(BusError) {
        do throws(BusError) {
            while let event = try bus?.nextEvent() {
                switch event {
                case .reload: forget()
                case .changed(let unit, let state, let job):
                    if unit.kind == .scope { recordScope(unit, state: state) }
                    // After `systemctl enable --now`, a unit starts before it is known to be watched.
                    if state == .activating {
                        starting.insert(unit)
                    } else if state != nil {
                        starting.remove(unit)
                    }
                    guard recordChange(of: unit), let state else { continue }
                    if state == .reloading { reloads[unit, default: 0] += 1 }
                    log.observeState(
                        of: unit,
                        isDown: state.isDown,
                        isReloading: state == .reloading,
                        job: job
                    )
                case .exited(let unit, let isClean, let runTime):
                    guard recordChange(of: unit) else { continue }
                    let isComplete = isClean && .microseconds(runTime) >= JobTimeout.steadyRun
                    if isComplete { completed.insert(unit) } else { completed.remove(unit) }
                case .jobEnded(let job, let unit, let result):
                    _ = recordChange(of: unit)
                    log.recordEnd(of: job, for: unit, result: result)
                case .jobQueued(let job, let unit):
                    if recordChange(of: unit) {
                        log.recordQueued(job, for: unit)
                    } else if facts[unit] == nil {
                        newcomers.insert(unit)
                    }
                }
            }
        } catch {
            bus = nil
            throw error
        }
    }

    private mutating func recordScope(_ scope: UnitName, state: ActiveState?) {
        guard let state else { return }
        if state != .active {
            activeScopes.remove(scope)
        } else if activeScopes.insert(scope).inserted {
            newScopes[scope] = starting
        }
    }

    /// Returns whether the unit is watched.
    private mutating func recordChange(of unit: UnitName) -> Bool {
        // Until the set is known, any unit may belong to it.
        guard
            generation == 0 || watched.contains(unit) || watched.contains(unit.template)
                || neighbours.contains(unit)
        else { return false }
        details[unit] = nil
        lastStarts[unit] = nil
        areStatesStale = true
        // The next reload erases the result of a demotion.
        if set[unit].isPromotion { readAt = .zero }
        return true
    }

    private mutating func beginTurn() { turnEnd = .now() + Self.turn }

    private func hasTime() -> Bool {
        if limit > Self.limit { notifier.notify("WATCHDOG=1") }
        return .now() < turnEnd
    }

    // The next functions return false if the turn has ended first.

    private mutating func readSet(_ files: SwitchState) throws(BusError) -> Bool {
        let listed = files.listed ?? []
        var unread =
            configuredFence + listed.filter { !$0.isTemplate }
            + GateFiles(instance: set.instance).units
        while true {
            for unit in unread where facts[unit] == nil {
                guard hasTime() else { return false }
                try readFacts(of: unit)
            }
            let fence = configuredFence.map { realNames[$0] ?? $0 }
            let new = UnitSet(facts, of: set.instance, target: set.leader.target, fence: fence)
            unread = new.unread
            guard unread.isEmpty else { continue }
            set = new
            isSetStale = false
            generation += 1
            watched = Set([new.leader, new.follower].flatMap { [$0.target] + $0.units })
            watched.formUnion(listed + [Observation.shutdown])
            neighbours = new.leader.dependencies.union(new.follower.dependencies)
                .union(new.predecessors).subtracting(watched)
            return true
        }
    }

    private mutating func readFacts(of unit: UnitName) throws(BusError) {
        // systemd describes only instances.
        let name = unit.isTemplate ? unit.with(instance: "electd") : unit
        var values: [String: BusValue] = ["LoadState": .text("not-found")]
        do throws(BusError) {
            values = try bus?.values(UnitFacts.properties, of: name) ?? values
        } catch {
            guard error.isBadName else { throw error }
        }
        let real = unit.isTemplate ? unit : values["Id"]?.unit ?? unit
        // An alias has no relations of its own.
        facts[unit] = UnitFacts()
        facts[real] = UnitFacts(of: real, values)
        // The gate of the template would block an instance that lacks these dependencies.
        if unit.isTemplate, UnitFiles.hasSpecialInstance(of: unit) { facts[unit]?.dependsOn = [] }
        realNames[unit] = real == unit ? nil : real
    }

    private mutating func readNewcomers() throws(BusError) -> Bool {
        // A shutdown gives every unit a job, and starts none of ours.
        if states[Observation.shutdown]?.job == .start { newcomers = [] }
        while let unit = newcomers.first {
            guard hasTime() else { return false }
            if facts[unit] == nil {
                try readFacts(of: unit)
                if watched.isDisjoint(with: facts[unit]?.dependsOn ?? []) {
                    facts[unit] = nil
                } else {
                    // Drop the instances and transient units that have gone since the last time.
                    for gone in watched where states[gone] == nil { facts[gone] = nil }
                    isSetStale = true
                }
            }
            newcomers.remove(unit)
        }
        return true
    }

    private mutating func readStates() throws(BusError) {
        let units = try bus?.list(Array(watched.union(neighbours))) ?? []
        states = [:]
        areStatesStale = false
        for unit in units {
            states[unit.name] = UnitState(active: unit.active, sub: unit.sub, job: unit.job)
        }
        readEvidence()
    }

    /// Asks the kernel what the units without a main process have left.
    private mutating func readEvidence() {
        let own = watched.union(Set(states.keys).subtracting(neighbours)).sorted()
        let quiet = own.filter { unit in
            states[unit].map { $0.isDown || $0.sub == .exited } ?? true
        }
        let groups = ControlGroups(of: own, containers: containers)
        let populated = groups.populated.filter { states[$0] == nil || quiet.contains($0) }
        for unit in groups.frozen { states[unit]?.isFrozen = true }
        let addressed = floatingAddresses(of: quiet).map(\.unit)
        for unit in populated.union(addressed) where states[unit] == nil {
            states[unit] = UnitState()
        }
        for unit in populated.union(quiet) {
            states[unit]?.hasProcesses = populated.contains(unit)
            states[unit]?.hasAddress = addressed.contains(unit)
        }
    }

    private mutating func readLastStarts() throws(BusError) -> Bool {
        lastStarts = lastStarts.filter { states[$0]?.sub == $1.sub }
        for (unit, state) in states where set[unit].isPromotion {
            if lastStarts[unit] == nil {
                guard hasTime() else { return false }
                let values = try bus?.values(LastStart.properties, of: unit) ?? [:]
                lastStarts[unit] = (state.sub, LastStart(values))
            }
            states[unit]?.lastStart = lastStarts[unit]?.start ?? LastStart()
        }
        return true
    }

    private mutating func readDetails() throws(BusError) -> Bool {
        for side in gates.keys {
            let failed = set[side].units.filter { states[$0]?.active == .failed }
            for unit in set[side].observed.union(failed) {
                guard let state = states[unit] else { continue }
                if details[unit]?.sub != state.sub || details[unit]?.job != state.job {
                    guard hasTime() else { return false }
                    details[unit] = (state.sub, state.job, try readDetails(of: unit, state))
                }
                states[unit]?.details = details[unit]?.details ?? .init()
            }
        }
        return true
    }

    /// Reading all properties is slow, and must not delay the start of the job.
    private mutating func readDetails(of unit: UnitName, _ state: UnitState) throws(BusError)
        -> UnitState.Details
    {
        let hasEnded =
            (state.isDown && state.job != .start) || state.awaitsRestart
            || state.active == .deactivating
        if hasEnded || (state.sub == .exited && set[unit].isForking) {
            return .init(try bus?.values(UnitState.Details.properties, of: unit) ?? [:])
        }
        var details = UnitState.Details()
        if unit.isService {
            details.restarts = try bus?.value("NRestarts", in: "Service", of: unit).number ?? 0
        }
        if set.facts.values.contains(where: { $0.boundTo.contains(unit) }) {
            details.triedAt = try bus?.value("InactiveExitTimestampMonotonic", of: unit).number ?? 0
            details.leftAt = try bus?.value("ActiveExitTimestampMonotonic", of: unit).number ?? 0
        }
        if unit.isSocket, state.active == .active, watched.contains(unit) {
            // In the other order, a restart between the calls would pair old addresses with the new start.
            details.triedAt = try bus?.value("InactiveExitTimestampMonotonic", of: unit).number ?? 0
            let listed = try bus?.value("Listen", in: "Socket", of: unit).list ?? []
            details.listenAddresses = Set(
                listed.map { $0.texts.flatMap(\.words).joined(separator: ":") }
            )
        }
        return details
    }
}
