// SPDX-License-Identifier: Apache-2.0

package import ElectTypes
package import JobTypes

extension Instance {
    package func target(_ side: Side) -> UnitName { "electd-\(side.rawValue)\(suffix).target" }

    package var targets: [UnitName] { Side.allCases.map(target) }

    /// A target that the leader's services require, and that fails to start while they must stop.
    /// This blocks automatic restarts, for which systemd checks no conditions. Its unit file has
    /// the details.
    package var gateTarget: UnitName { "electd-gate\(suffix).target" }

    /// Returns nil unless the unit is the leader or follower target of an instance.
    package init?(target: UnitName) {
        guard target.isTarget, !target.isTemplate else { return nil }
        self.init(name: target.argument)
        guard targets.contains(target) else { return nil }
    }
}
