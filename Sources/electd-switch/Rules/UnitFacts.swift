// SPDX-License-Identifier: Apache-2.0

import Control

/// The two groups of units. At most one of their gates is open on a host.
enum Side: String, CaseIterable {
    case leader, follower

    var target: String { "electd-\(rawValue).target" }
    var gate: SwitchFile { self == .leader ? .permitted : .following }
    var environment: SwitchFile { self == .leader ? .leaderEnvironment : .followerEnvironment }
}

/// The definition of a unit, which changes only with a reload. The companion gets it from systemd.
/// The generator runs before systemd knows any unit, and gets a part of it from unit files.
struct UnitFacts: Equatable {
    var load = "loaded"
    /// The units that stop with this one, or that it triggers.
    var dependents: [String] = []
    /// The reverse. systemd forgets an unused unit, and then only that unit has the relation.
    var dependsOn: [String] = []
    /// The units that a start of this one starts, and the reverse.
    var needs: [String] = []
    var neededBy: [String] = []
    /// The units without which its start fails, if it is ordered after them.
    var requires: [String] = []
    var triggeredBy: [String] = []
    var before: [String] = []
    var after: [String] = []
    /// The file names of its drop-ins.
    var dropIns: [String] = []
    /// The paths of `ConditionPathExists=`.
    var conditions: [String] = []
    /// False for a transient unit, and for a file system that was mounted by hand.
    var hasFile = true
    var isOneshot = false
    var remainsAfterExit = false
    var hasStopCommand = false
    /// Its only program is true(1), as in a service that stands for its instances.
    var isPlaceholder = false
    /// The setting by which its processes leave the control group.
    var escape: String?
    /// The setting by which a timer runs again on each new leader.
    var repetition: String?

    /// `Environment=`, and the paths of `EnvironmentFile=`.
    var variables: [String] = []
    var variableFiles: [String] = []

    /// It is inactive again when its work is done.
    var isTask: Bool { isOneshot && !remainsAfterExit }

    /// Its start changes something outside the unit, and only its stop command undoes that.
    var isPromotion: Bool { isOneshot && remainsAfterExit && hasStopCommand }

    /// A target other than ours that starts the unit at boot.
    var bootTarget: String? { neededBy.first { VitalUnits.targets.contains($0) } }
}

/// The parts of a unit's name, as in `postgresql@15-main.service`.
extension String {
    var isService: Bool { hasSuffix(".service") }
    var isMount: Bool { hasSuffix(".mount") }
    var isTarget: Bool { hasSuffix(".target") }
    var isTemplate: Bool { instance == "" }

    /// `postgresql@15-main`
    var stem: String { String(self[..<(utf8.lastIndex(of: UInt8(ascii: ".")) ?? endIndex)]) }

    /// `15-main`; nil without an `@`.
    var instance: String? { instanceRange.map { String(self[$0]) } }

    /// `postgresql@.service`; the name itself without an `@`.
    var template: String { with(instance: "") }

    func with(instance: String) -> String {
        instanceRange.map { "\(self[..<$0.lowerBound])\(instance)\(self[$0.upperBound...])" }
            ?? self
    }

    /// The address of `electd-address@10.0.0.100-24.service`.
    var floatingAddress: String? {
        hasPrefix("electd-address@") ? instance.map { String($0.prefix { $0 != "-" }) } : nil
    }

    private var instanceRange: Range<Index>? {
        guard let at = firstIndex(of: "@"), let dot = lastIndex(of: "."), at < dot else {
            return nil
        }
        return index(after: at)..<dot
    }
}
