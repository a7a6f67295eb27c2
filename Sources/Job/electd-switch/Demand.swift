// SPDX-License-Identifier: Apache-2.0

import ElectTypes
import JobRules
import JobTypes
import SystemdBus

/// Whether a cluster needs electd-switch and the guard on this host. `find-job.sh` asks for this, and
/// lets both helpers sleep only if the answer is `unused`.
enum Demand: String {
    /// A unit is attached, or relies on the helpers in another way.
    case used
    /// Only a unit that was detached on the leader still runs. No event will tell when it has stopped.
    case detached
    case unused

    /// What is known about the units. The files are read last and only if needed, because that is slow.
    struct Evidence {
        /// The properties of both targets, as systemd has loaded them.
        var targets: [UnitName: [String: BusValue]] = [:]
        /// The units and templates that have a gate drop-in.
        var gated: [UnitName] = []
        /// The states of the units that electd-switch has listed as possibly running.
        var listed: [UnitName: ActiveState] = [:]
        var files: () -> UnitFiles
    }

    /// The packaged units that name the targets or their files on every host.
    private static let ownUnits: Set<String> = [
        "electd-switch", "electd-guard", "electd-leader", "electd-follower", "electd-gate",
        "electd-address",
    ]

    init(of instance: Instance, _ evidence: Evidence) {
        if Self.hasUnits(instance, evidence) || Self.hasEditedTarget(evidence)
            || Self.isMentioned(instance, in: evidence.files())
        {
            self = .used
        } else if evidence.listed.contains(where: { Instance(target: $0) == nil && !$1.isDown }) {
            self = .detached
        } else {
            self = .unused
        }
    }

    /// Whether electd-switch would find a unit. Like it, this begins with the targets and the gates.
    private static func hasUnits(_ instance: Instance, _ evidence: Evidence) -> Bool {
        var facts: [UnitName: UnitFacts] = [:]
        for (target, values) in evidence.targets { facts[target] = UnitFacts(of: target, values) }
        let set: UnitSet = UnitSet(facts, of: instance)
        // The template of virtual IPs has a gate on every host. It also makes each address a part of
        // the target for as long as systemd keeps that address loaded, even if nothing wants it.
        return evidence.gated.contains { $0 != "electd-address@.service" }
            || [set.leader, set.follower].contains { group in
                group.parents.keys.contains { $0.virtualIP == nil || group.members.contains($0) }
            }
    }

    /// A line counts even if systemd ignores it, so that electd-switch can report the typing error.
    private static func hasEditedTarget(_ evidence: Evidence) -> Bool {
        let dropIns: [String] = evidence.targets.values.flatMap { $0["DropInPaths"]?.texts ?? [] }
        return !UnitText(files: dropIns, isElectdTarget: true).isEmpty
    }

    /// Finds the units that only read a file of electd-switch, and those that systemd has not loaded
    /// yet, such as a template or a new file. Those can start at any time, and without a gate.
    private static func isMentioned(_ instance: Instance, in files: UnitFiles) -> Bool {
        var names: [String] = instance.targets.map(\.text) + ["/electd\(instance.suffix)-switch/"]
        if instance == .default {
            // A unit that requires a virtual IP ends with it, and so belongs to the leader too.
            names.append("electd-address@")
        } else {
            // With a specifier, a template may name any instance.
            names += ["electd-leader@%", "electd-follower@%", "/electd@%i-switch/"]
        }
        return files.texts.contains { unit, text in
            !ownUnits.contains(unit.prefix) && text.mentions(anyOf: names)
        }
    }
}

extension Demand.Evidence {
    /// Asks systemd before any file is read, because it replies only when a reload has ended.
    init(about instance: Instance) throws(BusError) {
        self.init { UnitFiles(root: "", includesGenerated: true) }
        let bus: UnitBus = try UnitBus(limit: .seconds(20))
        for target in instance.targets {
            targets[target] = try bus.values(UnitFacts.properties, of: target)
        }
        gated = GateFiles(instance: instance).blocked
        guard let names = contents(of: instance.path(of: .units)).map([UnitName].init(text:))
        else { return }
        // Without any name, systemd would list all units.
        for unit in try bus.list(names + instance.targets) { listed[unit.name] = unit.active }
    }
}
