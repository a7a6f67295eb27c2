// SPDX-License-Identifier: Apache-2.0

import ElectTypes
import JobRules
import JobTypes

extension UnitFiles {
    /// The packaged units that name the targets or the files of electd-switch on every host.
    private static let ownUnits: Set<String> = [
        "electd-switch", "electd-guard", "electd-helpers", "electd-leader", "electd-follower",
        "electd-gate", "electd-address",
    ]

    /// Whether a cluster needs electd-switch and the guard on this host. Mistakes count too, such as a
    /// vital unit or a line that systemd ignores, because only electd-switch can report them.
    func needHelpers(for set: UnitSet) -> Bool {
        let reached: [UnitName] = Side.allCases.flatMap { set[$0].parents.keys }
        // The template of virtual IPs belongs to the leader's target on every host.
        return reached.contains { $0 != "electd-address@.service" }
            || set.instance.targets.contains(where: isEdited) || mention(set.instance)
    }

    /// Finds the units that only read a file of electd-switch, and the templates that name a target
    /// with a specifier.
    private func mention(_ instance: Instance) -> Bool {
        var names: [String] = instance.targets.map(\.text) + ["/electd\(instance.suffix)-switch/"]
        if instance != .default {
            names += ["electd-leader@%", "electd-follower@%", "/electd@%i-switch/"]
        }
        return texts.contains { unit, text in
            !Self.ownUnits.contains(unit.prefix) && text.mentions(anyOf: names)
        }
    }
}
