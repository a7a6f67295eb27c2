// SPDX-License-Identifier: Apache-2.0

/// A variation of the job that reaches further rules for the choice of a host. The plan lists them,
/// so that a new one does not change the saved worlds. `JobSetup` ignores those that do not fit
/// its job.
enum JobFeature: CaseIterable {
    /// The units include a virtual IP. Some hosts lack it, and some lack the service instead.
    case differentUnits
    case persistentTimer
    /// There are two checks. Without `Strict=yes`, the second one may fail everywhere for good.
    case twoChecks
    /// `Program=` names the command of `electctl run`, and operators deploy new releases of it.
    case program
    /// `Program=` also names a second program, which holds no leadership.
    case sidecar
    /// After the faults, the command or the service fails on each host that starts it, until it is
    /// rolled back. A service is rolled back on one host only.
    case badRelease
    /// The command of `electctl run` holds a virtual IP.
    case heldAddress
    /// The lease, the heartbeat, `MoveAfter=` and `HoldLimit=` are those of `electctl create`.
    case createdSettings
    /// After the faults, a script keeps changing a label, more often than the leader sends heartbeats.
    case labelWriter
    /// Programs get SIGTERM, at first at random, and in the end from a `LivenessProbe`. Such a world can
    /// last for half an hour, so it is rare.
    case livenessProbe

    static func some(seed: UInt64) -> [JobFeature] {
        var dice = Dice(seed: seed, 23)
        var features = ofJob(seed: seed)
        if dice.one(in: 4), !features.contains(.program) { features.append(.badRelease) }
        if dice.one(in: 3) { features.append(.createdSettings) }
        if dice.one(in: 8) { features.append(.labelWriter) }
        if dice.one(in: 6), features.contains(.program) { features.append(.livenessProbe) }
        return features
    }

    /// Half of the worlds keep the plain job.
    private static func ofJob(seed: UInt64) -> [JobFeature] {
        var dice = Dice(seed: seed, 22)
        if dice.one(in: 2) { return [] }
        if dice.one(in: 2) {
            return [.differentUnits]
                + [.persistentTimer, .twoChecks].filter { _ in dice.one(in: 2) }
        }
        let options: [JobFeature] = [.twoChecks, .sidecar, .badRelease, .heldAddress]
        return [.program] + options.filter { _ in dice.one(in: 3) }
    }
}
