// SPDX-License-Identifier: Apache-2.0

package import JobTypes

/// What systemd's start and stop jobs have done to a unit since it last ran. No property of the
/// unit shows this. In this file, "job" means a job in systemd's queue, not the leader's workload.
package struct StopHistory: Equatable {
    /// Whether a stop job has stopped the unit, even if the unit failed while stopping.
    package var wasStopped = false
    /// Whether the unit was already down when that stop job ran.
    package var wasStoppedAgain = false
    /// The units that already had a stop job queued when this unit got its own, oldest first.
    package var earlierStops: [UnitName] = []
    /// Whether that stop job was queued before electd-switch connected, so that `earlierStops` lacks
    /// the stops that had finished by then.
    var wasQueuedUnseen = false
    /// Whether its last start was given up because a dependency failed.
    package var lostDependency = false

    /// Whether someone stopped this very unit when it was already down.
    var wasStoppedWhileDown: Bool { wasStoppedAgain && earlierStops.isEmpty }

    package init() {}
}

/// Derives each `StopHistory` from the events of systemd.
///
/// The events do not give the type of a job, so a job counts as a stop if it succeeds, leaves its unit
/// down, and has not started or reloaded it in between. Nor do they say who has asked for it. However, systemd
/// numbers the requested job before those that follow from it, so the oldest of several overlapping
/// stops is the cause of the others.
package struct StopTracker {
    private struct Entry {
        let id: UInt64
        /// The older jobs that were queued at the same time.
        var earlier: Set<UInt64> = []
        var progress = Progress.unknown
        var wasQueuedUnseen = false
    }

    /// The states through which a job has taken its unit.
    private enum Progress {
        case unknown, up, wentDown, stayedDown, started
        /// systemd calls a reload job done even if the service has died of it.
        case reloaded

        mutating func add(isDown: Bool) {
            switch self {
            case .unknown: self = isDown ? .stayedDown : .up
            case .up: if isDown { self = .wentDown }
            case .wentDown, .stayedDown, .started: if !isDown { self = .started }
            case .reloaded: break
            }
        }
    }

    private var queued: [UnitName: Entry] = [:]
    /// The last completed stop job of each unit. It is kept after the unit has started again,
    /// because it may explain why other units have stopped.
    private var lastStops: [UnitName: Entry] = [:]
    private var histories: [UnitName: StopHistory] = [:]
    private var reloading: Set<UnitName> = []

    package init() {}

    /// Records a new job. systemd may announce the jobs of one transaction in any order, so their
    /// IDs decide which is older.
    package mutating func recordQueued(_ id: UInt64, for unit: UnitName) {
        guard queued[unit]?.id != id else { return }
        for (other, job) in queued where id < job.id { queued[other]?.earlier.insert(id) }
        queued[unit] = Entry(id: id, earlier: Set(queued.values.map(\.id).filter { $0 < id }))
    }

    /// Records the stop jobs that are already queued when a connection to systemd begins. Their
    /// events were missed, but their IDs still show their order.
    package mutating func recordConnection(stops: [(id: UInt64, unit: UnitName)]) {
        for stop in stops where queued[stop.unit]?.id != stop.id {
            observeState(of: stop.unit, isDown: false, job: stop.id)
            queued[stop.unit]?.wasQueuedUnseen = true
        }
    }

    /// - Parameter job: The ID of the unit's queued job; 0 if it has none.
    package mutating func observeState(
        of unit: UnitName,
        isDown: Bool,
        isReloading: Bool = false,
        job: UInt64
    ) {
        if job != 0 {
            recordQueued(job, for: unit)
            queued[unit]?.progress.add(isDown: isDown)
        }
        if !isDown { histories[unit] = nil }
        // Only the job under which a reload begins is a reload job, because a stop can replace it.
        if !isReloading {
            reloading.remove(unit)
        } else if reloading.insert(unit).inserted, job != 0 {
            queued[unit]?.progress = .reloaded
        }
    }

    package mutating func recordEnd(of id: UInt64, for unit: UnitName, result: QueuedJobResult) {
        guard let job = queued[unit], job.id == id else { return }
        queued[unit] = nil
        var history = StopHistory()
        if result == .dependency {
            history.lostDependency = true
        } else if result == .done, job.progress == .wentDown || job.progress == .stayedDown {
            history.wasStopped = true
            history.wasStoppedAgain = job.progress == .stayedDown
            lastStops[unit] = job
        } else {
            return
        }
        histories[unit] = history
    }

    /// Forgets the finished jobs of all units except these.
    package mutating func keepOnly(_ units: Set<UnitName>) {
        lastStops = lastStops.filter { units.contains($0.key) }
        histories = histories.filter { units.contains($0.key) }
    }

    /// Fills in `UnitState.stops`. The states also show which of the queued jobs are stops.
    package mutating func addHistories(to states: inout [UnitName: UnitState]) {
        // A service can reload by itself while its stop job waits for other units.
        for (unit, state) in states
        where state.queuedJob == .stop && queued[unit]?.progress == .reloaded {
            queued[unit]?.progress = .up
        }
        let stops = lastStops.merging(queued.filter { states[$0.key]?.queuedJob == .stop }) { $1 }
        for (unit, state) in states {
            var history = histories[unit] ?? StopHistory()
            if history.wasStopped || state.queuedJob == .stop, let own = stops[unit] {
                history.wasQueuedUnseen = own.wasQueuedUnseen
                history.earlierStops = stops.filter { own.earlier.contains($1.id) }
                    .sorted { $0.value.id < $1.value.id }.map(\.key)
            }
            states[unit]?.stops = history
        }
    }
}
