// SPDX-License-Identifier: Apache-2.0

import Control
import JobRules
import JobTypes
import Linux
import Systemd
import SystemdBus

/// The connection of electd-switch to systemd. It sends the supervisor's requests, and performs the
/// queries of the `UnitTracker`.
struct UnitWatch: ~Copyable {
    /// The usual timeout of a call, to which systemd normally replies within milliseconds.
    static let shortestTimeout = TimeSpan.milliseconds(200)

    /// Why the last `update` could not reach systemd.
    private(set) var error: BusError?
    /// When the present connection began; see `Observation.receivesEventsSince`.
    private(set) var receivesEventsSince: UInt64 = 0

    private var tracker: UnitTracker
    private var bus: UnitBus?
    /// The timeout for calls to systemd. It doubles after each failure, so that an overloaded
    /// systemd eventually gets enough time.
    private var callTimeout = Self.shortestTimeout
    /// Feeds the watchdog between the calls of a slow turn.
    private let notifier = Notifier()

    init(of instance: Instance, fence: [UnitName]) {
        let definitions = UnitDefinitions(of: instance, fence: fence)
        tracker = UnitTracker(definitions, activeScopes: ControlGroups.scopes)
    }

    var set: UnitSet { tracker.set }
    var states: [UnitName: UnitState] { tracker.states }
    var generation: Int { tracker.definitions.generation }
    var hasWork: Bool { tracker.hasWork }
    var descriptor: Int32? { mutating get { bus?.descriptor } }

    /// Whether systemd does not answer. That is ignored on a host that is known to have no job.
    var isSystemdUnresponsive: Bool {
        error != nil && (generation == 0 || !self.set.leader.units.isEmpty)
    }

    mutating func setFence(_ units: [UnitName]) { tracker.recordFence(units) }

    mutating func drainNewScopes() -> [UnitName: Set<UnitName>] { tracker.scopes.drain() }

    /// The service whose main process or present command is this process; nil if there is none, or
    /// if systemd does not answer.
    mutating func service(running process: Int32, among services: [UnitName]) -> UnitName? {
        for unit in services {
            for property in ["ControlPID", "MainPID"] {
                guard let found = try? bus?.value(property, in: "Service", of: unit) else {
                    return nil
                }
                if found.number == process { return unit }
            }
        }
        return nil
    }

    // Asks systemd to start the unit. Errors are ignored here and below, because the supervisor
    // repeats any request that has had no effect.

    mutating func start(_ unit: UnitName, alone: Bool = false) {
        try? bus?.start(unit, alone: alone)
        tracker.recordRequest(.start, at: .now())
    }

    mutating func restart(_ unit: UnitName) {
        try? bus?.restart(unit)
        tracker.recordRequest(.restart, at: .now())
    }

    mutating func stop(_ unit: UnitName, alone: Bool) {
        try? bus?.stop(unit, alone: alone)
        tracker.recordRequest(.stop, at: .now())
    }

    mutating func thaw(_ unit: UnitName) { try? bus?.thaw(unit) }

    mutating func reload() {
        try? bus?.reload()
        tracker.record(.reload)
    }

    /// Runs one turn of the tracker, and returns whether `set` and `states` are current.
    ///
    /// - Parameter timeout: The longest time that the caller can wait for one call.
    mutating func update(_ files: SwitchState, timeout: TimeSpan = shortestTimeout) -> Bool {
        let backoff = Backoff(from: Self.shortestTimeout, to: max(Self.shortestTimeout, timeout))
        callTimeout =
            error == nil ? min(callTimeout, backoff.limit) : backoff.delay(after: callTimeout)
        bus?.setLimit(callTimeout)
        tracker.beginTurn(files)
        do throws(BusError) {
            if bus == nil { try connect() }
            while let query = tracker.nextQuery(at: .now()) { try perform(query, files) }
            error = nil
        } catch {
            self.error = error
            tracker.abortTurn()
        }
        return tracker.isCurrent
    }

    private mutating func connect() throws(BusError) {
        let connected = try UnitBus(limit: callTimeout, needsEvents: true)
        receivesEventsSince = monotonicMicroseconds()
        tracker.recordConnection(stops: try connected.stopJobs())
        bus = consume connected
    }

    private mutating func perform(_ query: UnitTracker.Query, _ files: SwitchState) throws(BusError)
    {
        if query != .events, callTimeout > Self.shortestTimeout { notifier.notify("WATCHDOG=1") }
        switch query {
        case .events: try readEvents()
        case .gatedUnits: tracker.recordGatedUnits(GateFiles(instance: set.instance).units)
        case .definition(let unit): try readDefinition(of: unit)
        case .states(let units): tracker.recordStates(try bus?.list(units) ?? [])
        case .kernelState(let units, let idle):
            let groups = ControlGroups(of: units, escapedWork: files.escapedWork)
            let kernel = UnitTracker.KernelState(
                withProcesses: groups.populated,
                withAddress: Set(remainingVirtualIPs(of: idle).map(\.unit)),
                frozen: Set(groups.frozen)
            )
            tracker.recordKernelState(kernel)
        case .properties(let query, let unit):
            let values = try read(query, of: unit)
            tracker.recordProperties(values, for: query, of: unit)
        }
    }

    private mutating func readEvents() throws(BusError) {
        do throws(BusError) {
            while let event = try bus?.nextEvent() { tracker.record(event) }
        } catch {
            bus = nil
            throw error
        }
    }

    private mutating func readDefinition(of unit: UnitName) throws(BusError) {
        // systemd cannot describe a template, so ask about an arbitrary instance.
        let name = unit.isTemplate ? unit.with(argument: "electd") : unit
        var values: [String: BusValue] = ["LoadState": .text(LoadState.notFound.description)]
        do throws(BusError) {
            values = try bus?.values(UnitFacts.properties, of: name) ?? values
        } catch {
            guard error.isBadName else { throw error }
        }
        let realName = unit.isTemplate ? unit : values["Id"]?.unit ?? unit
        var facts = UnitFacts(of: realName, values)
        // An instance with its own file may not share the template's dependencies. Ignore them,
        // because a gate on the template would wrongly block that instance too.
        if unit.isTemplate, UnitFiles.hasSpecialInstance(of: unit) { facts.dependsOn = [] }
        tracker.recordDefinition(facts, of: unit, realName: realName)
    }

    private mutating func read(_ query: PropertyQuery, of unit: UnitName) throws(BusError)
        -> [String: BusValue]
    {
        switch query {
        case .lastStart: return try bus?.values(LastStart.properties, of: unit) ?? [:]
        case .mainProcess:
            return ["MainPID": try bus?.value("MainPID", in: "Service", of: unit) ?? .number(0)]
        case .endedRun: return try bus?.values(UnitState.Details.properties, of: unit) ?? [:]
        case .currentRun(let properties):
            var values: [String: BusValue] = [:]
            for property in properties {
                let name = property.rawValue
                values[name] = try bus?.value(name, in: property.interface, of: unit)
            }
            return values
        }
    }
}
