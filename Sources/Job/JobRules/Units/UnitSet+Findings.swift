// SPDX-License-Identifier: Apache-2.0

import ElectTypes
import JobTypes

extension UnitName {
    /// Whether the name has a specifier whose value differs on each host; see systemd.unit(5).
    fileprivate var dependsOnHost: Bool {
        ["%H", "%l", "%q", "%m", "%b"].contains { text.contains($0) }
    }
}

extension UnitSet {
    /// Mounts that are not worth a remark: every host has them, and sandboxing options make
    /// services depend on them implicitly.
    private static let systemMounts: Set = [
        "-", "usr", "var", "tmp", "var-tmp", "var-lib", "var-log", "var-cache", "run", "home",
    ]

    /// Finds mistakes in the setup of the units, and the known limitations that apply to them; see
    /// electd-switch(8).
    package func setupFindings(runtime: String? = nil) -> [UnitReport.Line] {
        let runtime = runtime ?? instance.runtimeDirectory
        var lines = fenceFaults + conflicts
        if !leader.units.contains(where: { self[$0].isPromotion }) {
            lines += fence.named.map { .init(.idleFence, $0) }
        }
        for side in Side.allCases {
            let group = self[side]
            lines += findings(onNamesOf: group)
            lines += group.vital.map {
                .init(isVital($0) ? .vital : .link, $0, group.chain(to: $0))
            }
            for unit in group.units where self[unit].hasFile {
                let facts = self[unit]
                if unit.isMount, group.expected.contains(unit),
                    case let early = services(of: group, without: unit), !early.isEmpty
                {
                    lines.append(.init(.unordered, unit, early.joined(separator: " ")))
                }
                if !facts.conditions.contains(side.gate.path(runtime: runtime)) {
                    lines.append(.init(.ungated, unit))
                }
                // Find triggers that are also active while the gate is closed. A timer just skips
                // that run, but a socket or path unit keeps retrying until it fails.
                for trigger in facts.triggeredBy
                where !trigger.isTimer && group.parents[trigger] == nil
                    && self[trigger].bootTarget != nil
                {
                    lines.append(.init(.trigger, trigger, "\(unit) \(group.target)"))
                }
                if group.members.contains(unit) {
                    lines += findings(onMember: unit, of: group.target)
                } else if facts.dropIns.contains(DropIn.memberName(side, in: instance)),
                    unit == unit.template
                {
                    // Instances are not reported, because each one that systemd has loaded inherits
                    // the template's drop-in, even if nobody meant to enable it.
                    lines.append(.init(.notEnabled, unit))
                }
            }
        }
        let starters: [UnitName] = [leader.target] + leader.expected.sorted()
        return lines + leader.units.flatMap(findings(onLeaderUnit:))
            + starters.flatMap(commonNames(wantedBy:))
    }

    /// Finds the units that each host names after itself, as with `Wants=app@%H`. The hosts compare
    /// such a unit by its name as written, because otherwise each would lack those of the others.
    private func commonNames(wantedBy starter: UnitName) -> [UnitReport.Line] {
        let written: [UnitName] = self[starter].declared.map(\.completed)
        let expanded: Set<UnitName> = Set(self[starter].needs).subtracting(written)
        return Set(written.filter(\.dependsOnHost)).sorted().compactMap { name in
            let units: Set<UnitName> = expanded.filter(name.matches)
            guard units.count == 1, let unit = units.first else { return nil }
            return UnitReport.Line(.commonName, unit, name.text)
        }
    }

    /// Finds the names in the target's dependencies that attach no unit. The unit that was meant is
    /// then out of electd's control, and runs on every host if its package has enabled it.
    private func findings(onNamesOf group: Group) -> [UnitReport.Line] {
        let target: UnitFacts = self[group.target]
        // Outside a line such as `Wants=`, a word counts only if it can be the name of a unit here.
        let ignored: [UnitName] = unattachedNames(of: group).filter {
            target.declared.contains($0) || $0.hasSpecifier || self[$0.completed].load == .loaded
        }
        let notFound: [UnitName] = group.members.filter { self[$0].load == .notFound }.sorted()
        return ignored.map { UnitReport.Line(.ignored, $0, group.target.text) }
            + notFound.map { UnitReport.Line(.notFound, $0, group.target.text) }
    }

    /// Checks how the unit was added to the target. A `Wants=` in the target's own files is best,
    /// because it survives whatever a package does to the unit's symlinks. Such a unit may also
    /// stay enabled for boot, because Debian does not restart a disabled unit in an upgrade.
    private func findings(onMember unit: UnitName, of target: UnitName) -> [UnitReport.Line] {
        let facts = self[unit]
        if self[target].declared.contains(where: { $0.completed.matches(unit) }) || facts.isScript
            || (unit.virtualIP != nil && facts.bootTarget == nil)
        {
            return []
        }
        guard facts.declared.contains(target) else { return [.init(.linkOnly, unit, target.text)] }
        return facts.bootTarget.map { [.init(.alsoEnabled, unit, "\($0) \(target)")] } ?? []
    }

    private func findings(onLeaderUnit unit: UnitName) -> [UnitReport.Line] {
        let facts = self[unit]
        var lines: [UnitReport.Line] = Set(facts.needs).sorted().compactMap { needed in
            if isUnattachedDisk(needed) { return .init(.unattachedDisk, needed, unit.text) }
            guard isUnmanagedDependency(needed) else { return nil }
            return .init(.outside, needed, ([unit] + otherUsers(of: needed)).joined(separator: " "))
        }
        if follower.units.contains(unit) { lines.append(.init(.bothTargets, unit)) }
        if facts.isRefused {
            lines.append(.init(.refused, unit))
        } else if let escape = facts.cgroupEscapeCause {
            lines.append(.init(.escapes, unit, escape))
        }
        if let repetition = facts.refiringTimerSetting {
            lines.append(.init(.repeats, unit, repetition))
        }
        if facts.awaitsFirstRun, leader.expected.contains(unit),
            !leader.expected.contains(where: { self[$0].triggeredBy.contains(unit) })
        {
            lines.append(.init(.neverFires, unit))
        }
        if leader.expected.contains(unit) {
            if facts.hasRandomDelay, facts.missedRuns == .skipped {
                lines.append(.init(.dropsRun, unit))
            }
            // Most daemons exit cleanly on SIGTERM, which looks like a deliberate stop.
            if role(of: unit) == .service, !facts.isOneshot, facts.restartsOnlyAfterFailure {
                lines.append(.init(.staysDown, unit))
            }
        }
        if facts.isPromotion, isUsed(unit), !facts.isRefused, !fence.covers(unit) {
            lines.append(.init(.unfenced, unit))
        }
        if unit.isMount { lines.append(.init(.mount, unit)) }
        return lines
    }

    /// The services that can start before the mount, or after it has failed, although they provide no
    /// disk. The generator prevents that, unless only systemd knows the service or the mount.
    private func services(of group: Group, without mount: UnitName) -> [UnitName] {
        let earlier = search(from: group.expected.filter(\.isMount).sorted()) { self[$0].after }
            .units
        let dependent = search(from: [mount]) { needed in
            group.units.filter { unit in
                let facts: UnitFacts = self[unit]
                let ensured: [UnitName] = facts.requires + facts.assertedMounts
                return facts.after.contains(needed)
                    && (ensured.contains(needed) || ensured.contains(needed.automount))
            }
        }
        return group.units.filter { unit in
            role(of: unit) == .service && self[unit].hasFile && !earlier.contains(unit)
                && !dependent.units.contains(unit)
        }
    }

    /// The units outside the job that pull this mount in. Those that the mount starts itself, such as
    /// `systemd-growfs@.service`, do not count.
    private func otherUsers(of unit: UnitName) -> [UnitName] {
        guard unit.isMount else { return [] }
        return Set(self[unit].neededBy).subtracting(self[unit].needs).sorted().filter {
            leader.parents[$0] == nil && leader.parents[$0.template] == nil
        }
    }

    /// Whether systemd mounts this local file system only for the job, which never unmounts it. That
    /// corrupts a shared disk, and only the administrator knows whether the hosts share it.
    private func isUnattachedDisk(_ unit: UnitName) -> Bool {
        let facts: UnitFacts = self[unit]
        return unit.isMount && !Self.isAlwaysThere(unit) && leader.parents[unit] == nil
            && facts.hasFile && !facts.isNetworkMount && facts.triggeredBy.isEmpty
            && otherUsers(of: unit).isEmpty
    }

    /// Whether this dependency of the job deserves a warning because electd does not manage it, so
    /// that it can run on several hosts although the administrator may not expect that.
    private func isUnmanagedDependency(_ unit: UnitName) -> Bool {
        guard leader.parents[unit] == nil, !unit.text.hasPrefix("systemd-") else { return false }
        if unit.isMount { return !Self.systemMounts.contains(unit.stem) }
        let facts = self[unit]
        // Do not warn if another cluster manages the unit. A virtual IP is the exception, because
        // it gets a gate automatically, so its gate does not show what the administrator intended.
        let owners = facts.dropIns.compactMap(DropIn.owner(ofGate:))
        if unit.virtualIP == nil, owners.contains(where: { $0 != instance }) { return false }
        let isDaemon =
            unit.isService && facts.hasFile && !facts.isOneshot && facts.bootTarget == nil
        let isFenced: Bool = (fence.named + fence.services(of: promotions)).contains(unit)
        return (isDaemon || unit.isSocket) && !isVital(unit) && !isFenced
    }
}
