// SPDX-License-Identifier: Apache-2.0

package import ElectTypes
package import JobTypes

/// Works out which units run only on the leader, and which only on followers. Each group starts
/// with the units that its target pulls in, called its members. It also includes, recursively,
/// every unit that stops with a unit of the group or is triggered by one:
///
///      electd-leader.target ──▶ postgresql.service ──▶ postgresql@15-main.service
///                           ──▶ backup.timer ──▶ backup.service
package struct UnitSet {
    /// The units of one `Side`.
    package struct Group {
        package var target: UnitName = ""
        /// All units of the group except the target. A template stands for all its instances.
        package var units: [UnitName] = []
        /// The units that the target pulls in directly.
        package var members: Set<UnitName> = []
        /// The units that should start with the target: the members, and the units of the group
        /// that they pull in. A service that only a timer starts is not among them.
        package var expected: Set<UnitName> = []
        /// The other units that can take an expected one down, directly or through others.
        package var dependencies: Set<UnitName> = []
        /// The target, the expected units and their dependencies. electd-switch records how each of
        /// these ends, in a `UnitNote`.
        package var observed: Set<UnitName> = []
        /// The units that would belong to the group, but that the host itself needs (`VitalUnits`).
        /// They are left out of `units`. So are the units through which they were reached, except
        /// for members that are not templates.
        package var vital: [UnitName] = []
        package var parents: [UnitName: UnitName] = [:]

        /// How the unit was reached, as in `electd-leader.target > a.timer > a.service`.
        package func chain(to unit: UnitName) -> String {
            let parent = parents[unit] ?? parents[unit.template]
            return parent.map { "\(chain(to: $0)) > \(unit)" } ?? unit.text
        }
    }

    package private(set) var leader = Group()
    package private(set) var follower = Group()
    package private(set) var fence = Fence()
    /// The findings about the units of `Fence=` that may not be killed.
    package private(set) var fenceFaults: [UnitReport.Line] = []
    package let facts: [UnitName: UnitFacts]
    package let instance: Instance
    private let vital: VitalUnits

    package init(
        _ facts: [UnitName: UnitFacts],
        of instance: Instance = .default,
        fence: [UnitName] = []
    ) {
        self.facts = facts
        self.instance = instance
        vital = VitalUnits(facts, of: instance)
        var dependents = facts.mapValues(\.dependents)
        for (unit, facts) in facts {
            for other in facts.dependsOn { dependents[other, default: []].append(unit) }
            // The drop-ins of a template apply to its instances.
            if unit.template != unit { dependents[unit.template, default: []].append(unit) }
        }
        leader = group(of: instance.target(.leader), dependents)
        follower = group(of: instance.target(.follower), dependents)
        for unit in fence {
            if let fault = fault(ofFence: unit) {
                fenceFaults.append(.init(.badFence, unit, fault))
            } else {
                self.fence.named.append(unit)
            }
        }
        if fence.isEmpty { self.fence.implied = impliedFences }
    }

    package subscript(side: Side) -> Group { side == .leader ? leader : follower }
    package subscript(unit: UnitName) -> UnitFacts {
        facts[unit] ?? facts[unit.template] ?? UnitFacts()
    }

    /// Whether a timer of the leader starts this service for work that ends. A daemon that the
    /// target wants, or that restarts after each exit, does not count even if it has a timer.
    package func isScheduled(_ unit: UnitName) -> Bool {
        let facts = self[unit]
        let isDaemon =
            leader.expected.contains(unit) || (facts.hasOwnRestart && facts.restartsAfterSuccess)
        return unit.isService && (facts.isTask || !isDaemon)
            && facts.triggeredBy.contains { $0.isTimer && leader.units.contains($0) }
    }

    /// Whether the leader starts this unit without an operator, at once or through a trigger.
    func isUsed(_ unit: UnitName) -> Bool {
        leader.expected.contains(unit) || !self[unit].triggeredBy.isEmpty
    }

    func role(of unit: UnitName) -> UnitRole { self[unit].isPlaceholder ? .group : unit.role }

    /// The units whose facts are still needed to complete the set.
    package var unread: [UnitName] { ([self] + overlappingSets).flatMap(\.unreadOfOwnGroups) }

    private var unreadOfOwnGroups: [UnitName] {
        let reached = Side.allCases.flatMap { side in
            let group = self[side]
            // Read the templates too, because if one belongs to the group, a single gate drop-in
            // covers all its instances. Wait until the gate is known to be missing, however, since
            // a template also brings in the instances that the generator gave to another cluster.
            let ungated = group.units.filter { facts[$0] != nil && lacksGate($0, side) }
            let templates = ungated.map(\.template)
            let named: [UnitName] = unattachedNames(of: group).filter { !$0.hasSpecifier }.map(
                \.completed
            )
            let needed: [UnitName] = group.units.flatMap { self[$0].needs }.filter {
                $0.isService || ($0.isMount && !Self.isAlwaysThere($0))
            }
            return Array(group.observed) + group.parents.keys + templates + named + needed
                + group.units.flatMap { self[$0].triggeredBy }
        }
        let promoted: [UnitName] = promotions.flatMap(promotedServices)
        return Set(reached + promoted + [vital.daemon]).filter { facts[$0] == nil }.sorted()
    }

    /// The words in the target's drop-ins for which systemd starts no unit with the target. Comparing
    /// the results finds every slip, without a list of the reasons why systemd ignores a line.
    func unattachedNames(of group: Group) -> [UnitName] {
        let attached: Set<UnitName> = group.expected.union(self[group.target].needs)
        return Set(self[group.target].named).sorted().filter { word in
            let name: UnitName = facts[word.completed]?.realName ?? word.completed
            return !attached.contains { name.matches($0) || name == $0.template }
        }
    }

    func isVital(_ unit: UnitName, isChosen: Bool = true) -> Bool {
        vital.contains(unit, self[unit], isChosen: isChosen)
    }

    /// Whether a unit that has left the leader's group may keep running when this host stops
    /// leading, for example because it is now enabled for boot. A unit that was only disabled or
    /// deleted here may not, because the next leader may still start it.
    func mayOutliveLeadership(_ unit: UnitName) -> Bool {
        isVital(unit) || leader.parents[unit] != nil
            || (self[unit].load == .loaded && self[unit].bootTarget != nil)
    }

    private func group(of target: UnitName, _ dependents: [UnitName: [UnitName]]) -> Group {
        let wanted = self[target].needs + facts.filter { $1.neededBy.contains(target) }.keys
        // System targets are never members: `Wants=network-online.target` is only there for
        // ordering.
        let members = Set(wanted).subtracting(VitalUnits.targets)
        func isVital(_ unit: UnitName) -> Bool {
            vital.contains(unit, self[unit], isChosen: members.contains(unit))
        }
        func next(_ unit: UnitName) -> [UnitName] {
            let all = (dependents[unit] ?? []) + (unit == target ? members : [])
            return all.filter { $0 != target && Instance(target: $0) == nil && $0.kind != .device }
        }

        let reached = search(from: [target]) { isVital($0) ? [] : next($0) }
        var group = Group(target: target, parents: reached.parents)
        group.vital = reached.units.filter(isVital)
        let needed = search(from: group.vital) { unit in
            reached.units.filter { next($0).contains(unit) }
        }
        // A template that leads to a vital unit is spared even if it is a member, because its gate
        // drop-in would apply to all instances, including a vital one.
        let spared = Set(
            group.vital + needed.units.filter { !members.contains($0) || $0.isTemplate }
        )
        group.units = search(from: [target]) { next($0).filter { !spared.contains($0) } }.units
        let units = Set(group.units)
        group.members = members.intersection(units)
        let started = search(from: group.members.sorted()) { self[$0].needs.filter(units.contains) }
        group.expected = group.members.union(started.units)
        let own = group.expected.union([target])
        let dependencies = search(from: own.sorted()) { unit in
            self[unit].dependsOn.filter { !Self.isAlwaysThere($0) }
        }
        group.dependencies = Set(dependencies.units)
        group.observed = own.union(dependencies.units)
        return group
    }

    /// Whether this is a basic unit that almost every service depends on, and that only a shutdown
    /// stops.
    static func isAlwaysThere(_ unit: UnitName) -> Bool {
        unit.kind == .slice || VitalUnits.targets.contains(unit)
            || [Instance(name: unit.argument).gateTarget, "-.mount"].contains(unit)
    }
}

/// A breadth-first search. The result does not contain the roots.
package func search(
    from roots: [UnitName],
    next: (UnitName) -> [UnitName]
) -> (units: [UnitName], parents: [UnitName: UnitName]) {
    var queue = roots
    var seen = Set(roots)
    var parents = [UnitName: UnitName]()
    var index = 0
    while index < queue.count {
        for unit in next(queue[index]).sorted() where seen.insert(unit).inserted {
            parents[unit] = queue[index]
            queue.append(unit)
        }
        index += 1
    }
    return (Array(queue.dropFirst(roots.count)), parents)
}
