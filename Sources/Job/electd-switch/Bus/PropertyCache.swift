// SPDX-License-Identifier: Apache-2.0

import JobRules
import JobTypes
import SystemdBus

/// A request for properties of a unit that systemd's list of states does not include.
enum PropertyQuery: Equatable {
    /// A property that is read with a D-Bus call of its own, by its name in systemd.
    enum Property: String {
        case restarts = "NRestarts"
        case startAttemptedAt = "InactiveExitTimestampMonotonic"
        case leftAt = "ActiveExitTimestampMonotonic"
        case listenAddresses = "Listen"

        var interface: String {
            switch self {
            case .restarts: "Service"
            case .startAttemptedAt, .leftAt: "Unit"
            case .listenAddresses: "Socket"
            }
        }
    }

    /// `LastStart.properties`, for a promotion.
    case lastStart
    /// `MainPID`, which shows whether a service has left its control group.
    case mainProcess
    /// `UnitState.Details.properties`, which show why the unit has stopped.
    case endedRun
    /// Selected properties of a starting or running unit, read one by one in this order. Reading
    /// all properties is slow, and would delay the start of the job.
    case currentRun([Property])
}

/// Decides which properties of each unit are needed, and caches them until the unit changes. Each
/// entry records the unit's state at the time of reading, because systemd can list a new state
/// before the event that invalidates the entry arrives.
struct PropertyCache {
    private var details:
        [UnitName: (sub: SubState, queuedJob: QueuedJob?, value: UnitState.Details)] =
            [:]
    private var lastStarts: [UnitName: (sub: SubState, value: LastStart)] = [:]
    private var mainProcesses: [UnitName: (sub: SubState, value: Int32)] = [:]

    mutating func invalidate(_ unit: UnitName) {
        details[unit] = nil
        lastStarts[unit] = nil
        mainProcesses[unit] = nil
    }

    /// Forgets the details of all socket units, because a daemon-reload can change their addresses
    /// without any event for those units.
    mutating func invalidateSockets() { details = details.filter { !$0.key.isSocket } }

    /// Drops the outdated entries, and returns the queries for all that are missing.
    mutating func dueQueries(
        for states: [UnitName: UnitState],
        detailed: Set<UnitName>,
        _ definitions: UnitDefinitions
    ) -> [UnitTracker.Query] {
        lastStarts = lastStarts.filter { states[$0]?.sub == $1.sub }
        details = details.filter {
            states[$0]?.sub == $1.sub && states[$0]?.queuedJob == $1.queuedJob
        }
        mainProcesses = mainProcesses.filter { states[$0]?.sub == $1.sub }
        let units = states.sorted { $0.key < $1.key }
        var queries: [UnitTracker.Query] = []
        for (unit, _) in units where definitions.set[unit].isPromotion && lastStarts[unit] == nil {
            queries.append(.properties(.lastStart, of: unit))
        }
        for (unit, state) in units where detailed.contains(unit) && details[unit] == nil {
            queries.append(.properties(Self.query(for: unit, in: state, definitions), of: unit))
        }
        let services = Set(definitions.set.leader.units.filter { $0.role == .service })
        for (unit, state) in units
        where unit.isService && !state.isDown && mainProcesses[unit] == nil {
            guard services.contains(unit) || services.contains(unit.template) else { continue }
            queries.append(.properties(.mainProcess, of: unit))
        }
        return queries
    }

    private static func query(
        for unit: UnitName,
        in state: UnitState,
        _ definitions: UnitDefinitions
    ) -> PropertyQuery {
        let set = definitions.set
        let hasEnded =
            (state.isDown && state.queuedJob != .start) || state.awaitsRestart
            || state.active == .deactivating
        if hasEnded || (state.sub == .exited && set[unit].isForking) { return .endedRun }
        var properties: [PropertyQuery.Property] = unit.isService ? [.restarts] : []
        if set.facts.values.contains(where: { $0.boundTo.contains(unit) }) {
            properties += [.startAttemptedAt, .leftAt]
        } else if set.isScheduled(unit) {
            properties.append(.startAttemptedAt)
        }
        if unit.isSocket, state.active == .active, definitions.watched.contains(unit) {
            // Read the start time first. Otherwise a restart between the two calls would pair the
            // old addresses with the new start time.
            properties += [.startAttemptedAt, .listenAddresses]
        }
        return .currentRun(properties)
    }

    mutating func record(
        _ values: [String: BusValue],
        for query: PropertyQuery,
        of unit: UnitName,
        in state: UnitState
    ) {
        switch query {
        case .lastStart: lastStarts[unit] = (state.sub, LastStart(values))
        case .mainProcess:
            mainProcesses[unit] = (state.sub, Int32(clamping: values["MainPID"]?.number ?? 0))
        case .endedRun: details[unit] = (state.sub, state.queuedJob, .init(endedRun: values))
        case .currentRun: details[unit] = (state.sub, state.queuedJob, .init(currentRun: values))
        }
    }

    func add(to states: inout [UnitName: UnitState], detailed: Set<UnitName>, in set: UnitSet) {
        for (unit, entry) in lastStarts where set[unit].isPromotion {
            states[unit]?.lastStart = entry.value
        }
        for (unit, entry) in mainProcesses where entry.value > 0 {
            states[unit]?.mainProcess = entry.value
        }
        for (unit, entry) in details where detailed.contains(unit) {
            states[unit]?.details = entry.value
        }
    }
}
