// SPDX-License-Identifier: Apache-2.0

package import Election
import Paxos

/// Everything that is decided before a world begins: its hosts, its settings, its network and disks,
/// and the kinds of fault that it has.
///
/// A plan is drawn from a seed, read from a `PlanFile`, or derived from a `ClusterShape`.
package struct Plan: Sendable {
    /// What the options of `electsim` have set, in place of what the seed or the file says.
    struct Overrides: Equatable {
        var founderCount: Int?
        /// The faults that may happen; nil for all.
        var selection: FaultSelection?
        var faultDuration: TimeSpan?
    }

    /// The most founders, and likewise the most spares and copies.
    package static let founderCountMax = 15
    static let hostCountMax = founderCountMax * 3
    package static let faultDurations = TimeSpan.milliseconds(1)...TimeSpan.seconds(1000)
    /// The largest error of a clock's rate that the protocol allows.
    static let clockPPMMax = ClockBound.slewed.ppm

    package let seed: UInt64
    let profile: Profile
    var overrides = Overrides()
    /// The file that the plan was read from; nil if the seed has drawn it.
    var path: String?

    // The hosts, in the order of their indices.
    /// The entries of the hosts that bootstrap the cluster, without their identities and addresses.
    var founderEntries: [MemberEntry] = []
    /// How many further hosts ask to join.
    var spareCount = 0
    /// How many further hosts may get a copied disk.
    var copyCount = 0

    // Their configuration.
    var settings = Settings()
    var limits = Limits()
    var jobFeatures: [JobFeature] = []

    // Their environment.
    var packetDelay = TimeSpan.zero...TimeSpan.zero
    var syncTime = TimeSpan.zero...TimeSpan.zero
    var narrowLinks: [NarrowLink] = []
    /// The largest error of a clock's rate in this world.
    var clockPPM = clockPPMMax

    // The faults.
    let faults: [Fault]
    /// For each `Fault.rawValue`, whether `faults` contains it. Every step asks that several times.
    private let hasFault: [Bool]
    var faultDuration = TimeSpan.zero
    var lossPPM = 0
    var duplicationPPM = 0
    /// Whether faults destroy a disk only if its cluster can elect a leader without that disk.
    var keepsMajority = false

    /// Begins a plan, whose other properties the caller must still set.
    init(seed: UInt64, profile: Profile, faults: [Fault]) {
        self.seed = seed
        self.profile = profile
        self.faults = faults
        hasFault = Fault.allCases.map(faults.contains)
    }

    func has(_ fault: Fault) -> Bool { hasFault[fault.rawValue] }

    package var founderCount: Int { founderEntries.count }
    /// The founders and the spares, whether or not they have joined.
    var memberCount: Int { founderCount + spareCount }
    package var hostCount: Int { memberCount + copyCount }

    /// The list with which the founders bootstrap the cluster.
    var initialList: InitialList {
        let entries = (0..<founderCount).map { host in
            InitialList.Entry(name: hostLabel(host), addresses: [HostAddress(host: host).text])
        }
        return InitialList(entries)
    }

    package var lease: TimeSpan { settings.lease }
    var heartbeat: TimeSpan { settings.heartbeat }
    var longestRoundTrip: TimeSpan { packetDelay.upperBound * 2 }
    var usesRealSessions: Bool { profile.usesRealSessions }

    var selection: FaultSelection? { overrides.selection }
    var faultsEndAt: Moment { Moment(elapsed: faultDuration) }

    /// Whether the job must survive all faults of this world.
    var hasOnlyTolerableFaults: Bool { has(.ripple) }

    // The following properties come from remainders of the seed rather than from a PRNG. A file does not
    // store them, so a saved plan gets them from its seed too.

    /// Whether leaders run a job, which they do for odd seeds and in the profiles that need one. Without
    /// a job, a hand-over waits for nothing.
    var hasJobs: Bool {
        !seed.isMultiple(of: 2) || profile == .narrow || profile == .jobs || profile == .sick
    }

    /// Whether a job that is asked to stop first changes a label, and waits for the result.
    var jobSubmitsCommandWhenStopping: Bool { profile == .sick && seed.isMultiple(of: 3) }

    /// Whether the fault `recovery` does nothing, so that the world ends with a `RecoveryTrial`.
    var leavesRecoveryToTrial: Bool { seed.isMultiple(of: 3) }

    /// Whether that trial freezes the majority, which a fifth of them do.
    var freezesMajorityInTrial: Bool { seed % 5 == 1 }
    /// Whether that trial both freezes the majority and stops its clocks, which another fifth do.
    var stopsClocksInTrial: Bool { seed % 5 == 2 }

    /// Returns the same plan with fewer founders, fewer faults or less time for them.
    package func reduced(
        founderCount: Int? = nil,
        only selection: FaultSelection? = nil,
        faultDuration: TimeSpan? = nil
    ) -> Plan {
        let overrides = Overrides(
            founderCount: founderCount ?? overrides.founderCount,
            selection: selection ?? overrides.selection,
            faultDuration: faultDuration ?? overrides.faultDuration
        )
        // A drawn plan is drawn again, whereas a plan from a file can only be trimmed.
        guard path != nil else { return Plan(seed: seed, profile: profile, overrides: overrides) }
        var plan = self
        plan.overrides = overrides
        if let faultDuration { plan.faultDuration = faultDuration }
        if let founderCount {
            plan.founderEntries = Array(founderEntries.prefix(founderCount))
            plan.narrowLinks = narrowLinks.filter { $0.host < founderCount }
        }
        return plan
    }
}
