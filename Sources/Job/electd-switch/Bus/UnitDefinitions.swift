// SPDX-License-Identifier: Apache-2.0

import ElectTypes
import JobRules
import JobTypes

/// Collects the definitions of units until they form a complete `UnitSet`. The previous set stays
/// in use meanwhile, because reading all definitions after a daemon-reload can take several turns
/// of the main loop.
struct UnitDefinitions {
    private(set) var set: UnitSet
    /// Counts the changes of `set`; 0 until the first one is complete.
    private(set) var generation = 0
    private(set) var isStale = true
    /// The units that electd starts and stops, and `shutdown.target`.
    private(set) var watched: Set<UnitName> = []
    /// The units outside the set that can stop the job or delay its start.
    private(set) var relatedUnits: Set<UnitName> = []
    /// The units as written in `Fence=`, before aliases are resolved.
    var configuredFence: [UnitName]

    private var facts: [UnitName: UnitFacts] = [:]
    /// Unknown units for which systemd has queued a job. It may have loaded them only now, so they
    /// can belong to the set although there was no reload.
    private var newlyLoadedUnits: Set<UnitName> = []

    init(of instance: Instance, fence: [UnitName]) {
        self.set = UnitSet([:], of: instance)
        configuredFence = fence
    }

    var hasNewcomers: Bool { !newlyLoadedUnits.isEmpty }

    func contains(_ unit: UnitName) -> Bool { facts[unit] != nil }

    /// Whether the unit's events matter. Until the set is known, any unit may belong to it.
    func isRelevant(_ unit: UnitName) -> Bool {
        generation == 0 || watched.contains(unit) || watched.contains(unit.template)
            || relatedUnits.contains(unit)
    }

    mutating func invalidate() {
        facts = [:]
        newlyLoadedUnits = []
        isStale = true
    }

    mutating func record(_ definition: UnitFacts, of unit: UnitName, realName: UnitName) {
        // An alias has no relations of its own.
        facts[unit] = UnitFacts()
        facts[unit]?.realName = realName
        facts[realName] = definition
    }

    /// Replaces `set` if the definitions are complete. Otherwise returns the units that are missing.
    mutating func rebuildSet(listed: [UnitName]) -> [UnitName] {
        let fence = configuredFence.map { facts[$0]?.realName ?? $0 }
        let new = UnitSet(facts, of: set.instance, fence: fence)
        let unread = new.unread
        guard unread.isEmpty else { return unread }
        set = new
        isStale = false
        generation += 1
        watched = Set([new.leader, new.follower].flatMap { [$0.target] + $0.units })
        watched.formUnion(listed + [Observation.shutdown])
        relatedUnits = new.leader.dependencies.union(new.follower.dependencies)
            .union(new.predecessors).subtracting(watched)
        return []
    }

    mutating func addNewcomer(_ unit: UnitName) {
        if !contains(unit) { newlyLoadedUnits.insert(unit) }
    }

    mutating func ignoreNewcomers() { newlyLoadedUnits = [] }

    /// A newcomer whose definition has not been read yet.
    mutating func nextNewcomer() -> UnitName? {
        while let unit = newlyLoadedUnits.min() {
            guard contains(unit) else { return unit }
            newlyLoadedUnits.remove(unit)
        }
        return nil
    }

    /// Keeps the definition of a newly loaded unit only if that unit depends on a watched unit, and
    /// therefore stops with it.
    mutating func admitIfDependent(_ unit: UnitName, loaded: Set<UnitName>) {
        newlyLoadedUnits.remove(unit)
        if watched.isDisjoint(with: facts[unit]?.dependsOn ?? []) {
            facts[unit] = nil
        } else {
            // Drop the instances and transient units that have gone since the last time.
            for gone in watched.subtracting(loaded) { facts[gone] = nil }
            isStale = true
        }
    }
}
