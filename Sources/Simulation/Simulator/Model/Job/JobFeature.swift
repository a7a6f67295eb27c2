// SPDX-License-Identifier: Apache-2.0

/// A variation of the job that exercises more of the rules which choose the leader's host. `JobSetup`
/// ignores a feature that does not fit its job.
///
/// Saved plans list the features by the names of these cases, so a new case changes no saved world.
enum JobFeature: CaseIterable {
    /// The units include a virtual IP. Some hosts lack it, and some lack the service instead.
    case differentUnits
    /// The units include a timer with `Persistent=yes`, whose last run the next leader must know.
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
    /// The lease, the heartbeat, `MoveAfter=` and `HoldLimit=` have their defaults.
    case createdSettings
    /// After the faults, a script keeps changing a label, more often than the leader sends heartbeats.
    case labelWriter
    /// Programs get SIGTERM, at first at random, and in the end from a `LivenessProbe`. Such a world can
    /// last for half an hour, so it is rare.
    case livenessProbe
    /// The command runs under `electctl run --forever`, and no `Program=` names it.
    case permanentProgram
    /// A program under `lead` runs beside the units, and no `Program=` names it.
    case sideProgram

    /// Draws the features of a world: what its job consists of, and then its circumstances. The
    /// odds are only plausible choices, which keep most worlds simple. Each is drawn even if its
    /// feature does not fit, since seeds depend on the number of draws.
    static func random(seed: UInt64) -> [JobFeature] {
        var features = randomComposition(seed: seed)
        let isProgram = features.contains(.program)
        var prng = PRNG(seed: seed, stream: .jobCircumstances)
        if prng.one(in: 4), !isProgram { features.append(.badRelease) }
        if prng.one(in: 3) { features.append(.createdSettings) }
        if prng.one(in: 8) { features.append(.labelWriter) }
        if prng.one(in: 6), isProgram { features.append(.livenessProbe) }
        if prng.flipCoin(), !isProgram { features.append(.permanentProgram) }
        let isPlain = !isProgram && !features.contains(.differentUnits)
        if prng.one(in: 4), isPlain, !features.contains(.badRelease) {
            features.append(.sideProgram)
        }
        return features
    }

    /// Draws what the job consists of. Half of the worlds keep the plain job, a quarter have
    /// different units, and a quarter a program. Each option of those two is then drawn by itself.
    private static func randomComposition(seed: UInt64) -> [JobFeature] {
        var prng = PRNG(seed: seed, stream: .jobComposition)
        if prng.flipCoin() { return [] }
        if prng.flipCoin() {
            let options: [JobFeature] = [.persistentTimer, .twoChecks]
            return [.differentUnits] + options.filter { _ in prng.flipCoin() }
        }
        let options: [JobFeature] = [.twoChecks, .sidecar, .badRelease, .heldAddress]
        return [.program] + options.filter { _ in prng.one(in: 3) }
    }
}
