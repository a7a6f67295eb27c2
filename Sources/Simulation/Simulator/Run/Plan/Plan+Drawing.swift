// SPDX-License-Identifier: Apache-2.0

package import Election
import Paxos

// How a seed becomes a plan. A value is drawn even if an option replaces it, so that the option does
// not change the rest of the plan. Odds and ranges without a comment are merely plausible choices.

extension Plan {
    /// The default lease and heartbeat of electd.
    private static let createdLease = TimeSpan.seconds(2)
    private static let createdHeartbeat = TimeSpan.milliseconds(200)
    /// The lease of the worlds that need a long one.
    private static let longLease = TimeSpan.milliseconds(500)
    /// The chance that a packet is lost or duplicated is between 0.1 % and 30 %.
    private static let packetFaultPPMs: ClosedRange<Int64> = 1000...300_000

    package init(
        seed: UInt64,
        founderCount: Int? = nil,
        profile: Profile = .swarm,
        only selection: FaultSelection? = nil,
        faultDuration: TimeSpan? = nil
    ) {
        let overrides = Overrides(
            founderCount: founderCount,
            selection: selection,
            faultDuration: faultDuration
        )
        self.init(seed: seed, profile: profile, overrides: overrides)
    }

    init(seed: UInt64, profile: Profile, overrides: Overrides) {
        var prng = PRNG(seed: seed, stream: .plan)
        var detailPRNG = PRNG(seed: seed, stream: .profileDetails)
        // Each number of founders has a weight, so that half of the clusters have three.
        let usualCount = prng.pick(weighted: [1: 1, 2: 1, 3: 6, 4: 1, 5: 2, 7: 1])
        var faults = profile.drawFaults(&prng)
        // Half of the worlds with lost disks get this fault too, unless they may have several clusters.
        let hasOneCluster = !faults.contains(.recovery) && !faults.contains(.clone)
        var initPRNG = PRNG(seed: seed, stream: .initAgain)
        if faults.contains(.wipe), hasOneCluster, initPRNG.flipCoin() { faults.append(.initAgain) }
        self.init(seed: seed, profile: profile, faults: faults)
        self.overrides = overrides
        drawFounders(usualCount: usualCount, &detailPRNG)
        if profile == .clones { copyCount = 2 }
        if profile == .jobs { jobFeatures = JobFeature.random(seed: seed) }
        // With all faults at once, half of the worlds would end without a majority, so four in five
        // protect it.
        keepsMajority = profile == .storm && !detailPRNG.one(in: 5)

        // A mistake in the arithmetic of clocks shows only if the lease is long, the clocks are bad
        // and the network is fast.
        let stressesClocks = has(.drift) && prng.flipCoin()
        drawSettings(stressesClocks: stressesClocks, &prng)
        drawDelays(stressesClocks: stressesClocks, &prng)
        if has(.loss) { lossPPM = Int(prng.pickLogUniform(Self.packetFaultPPMs)) }
        if has(.duplication) { duplicationPPM = Int(prng.pickLogUniform(Self.packetFaultPPMs)) }
        let leaseCount: Int = prng.pick(20...60)
        faultDuration = overrides.faultDuration ?? lease * leaseCount

        drawSpares(&prng)
        if profile == .passing { drawLimits(&detailPRNG) }
    }

    private mutating func drawSpares(_ prng: inout PRNG) {
        if profile == .passing {
            let wantedHostCount: Int = prng.pick(5...8)
            spareCount = max(1, wantedHostCount - founderCount)
        } else if has(.membership) {
            spareCount = prng.pick(1...3)
        }
    }

    private mutating func drawFounders(usualCount: Int, _ prng: inout PRNG) {
        // A tenth of the narrow worlds have the longest possible decree, which needs the most founders,
        // each with the most labels.
        let hasLongestDecree = profile == .narrow && prng.one(in: 10)
        var count = usualCount
        if profile == .narrow || profile == .sick {
            count = max(count, Quorum.smallestFaultTolerantSize)
        }
        if hasLongestDecree { count = Self.founderCountMax }
        count = overrides.founderCount ?? count
        if profile == .narrow { narrowLinks = NarrowLink.random(hostCount: count, &prng) }
        let labelCount =
            hasLongestDecree ? MemberEntry.labelLimit : prng.pick(0...MemberEntry.labelLimit)
        var founderPRNG = PRNG(seed: seed, stream: .founders)
        founderEntries = (0..<count).map { host in
            drawFounder(isFirst: host == 0, narrowLabelCount: labelCount, &founderPRNG)
        }
    }

    /// - Parameter narrowLabelCount: How many labels each founder has in the profile `narrow`.
    private func drawFounder(isFirst: Bool, narrowLabelCount: Int, _ prng: inout PRNG)
        -> MemberEntry
    {
        var member = MemberEntry(id: .nobody)
        guard profile != .sick else { return member }
        // The first host can always lead. A few others are witnesses or observers, or must not lead.
        if !isFirst {
            if prng.one(in: 8) { member.role = .witness }
            if prng.one(in: 10) { member.role = .observer }
            if prng.one(in: 10) { member.priority = 0 }
        }
        // A quarter of the founders with a priority are preferred as leaders.
        if prng.one(in: 4), member.priority > 0 { member.priority = MemberEntry.highPriority }
        // Labels make decrees so long that real sessions need several datagrams for them. Outside the
        // profile `narrow`, a third of the founders in such worlds get some.
        if profile == .narrow {
            member.labels = (0..<narrowLabelCount).map {
                .filler(number: $0, length: Label.fillerLengthMax)
            }
        } else if usesRealSessions, prng.one(in: 3) {
            let count = prng.pick(1...Label.manyCount)
            member.labels = (0..<count).map {
                .filler(number: $0, length: prng.below(Label.longValueLength))
            }
        }
        return member
    }

    private mutating func drawSettings(stressesClocks: Bool, _ prng: inout PRNG) {
        // The job's rules have fixed timeouts, which fit only the leases of real clusters. A value
        // that is listed several times is drawn more often.
        let leaseMilliseconds =
            profile == .jobs ? [500, 2000, 2000, 2000, 10_000] : [20, 50, 100, 500, 500]
        let needsLongLease = stressesClocks || profile == .narrow || profile == .passing
        var lease =
            needsLongLease ? Self.longLease : .milliseconds(prng.pick(from: leaseMilliseconds))
        var heartbeat = lease / Self.heartbeatsPerLease
        if jobFeatures.contains(.createdSettings) || profile == .sick {
            lease = Self.createdLease
            heartbeat = Self.createdHeartbeat
        }
        settings = Settings(
            leaseMilliseconds: SettingValue.duration(lease),
            heartbeatMilliseconds: SettingValue.duration(heartbeat),
            driftPPM: stressesClocks ? 50_000 : prng.pick(from: [100, 1000, 1000, 10_000])
        )
        // The default of `down-after` is longer than many runs.
        let leasesUntilDown: Int = prng.pick(1...6)
        settings.downAfterMilliseconds = SettingValue.duration(lease * leasesUntilDown)
    }

    private mutating func drawDelays(stressesClocks: Bool, _ prng: inout PRNG) {
        // Packets and syncs are usually much faster than the lease, except in the profile `far`.
        var longest = stressesClocks ? TimeSpan.microseconds(400) : lease / 20
        if profile == .jobs || profile == .sick { longest = min(longest, .milliseconds(5)) }
        if profile == .far {
            let leaseCount: Int = prng.pick(1...3)
            longest = lease * leaseCount
        }
        func drawRange(from shortest: TimeSpan) -> ClosedRange<TimeSpan> {
            let lowerBound = prng.pickLogUniform(shortest...longest / 2)
            return lowerBound...prng.pickLogUniform(lowerBound...longest)
        }
        packetDelay = drawRange(from: .microseconds(20))
        syncTime = drawRange(from: .microseconds(50))
    }

    /// Draws `max-voters` and the time for which a name stays reserved. Half of the worlds also get
    /// limits that are so small that their few hosts reach them.
    private mutating func drawLimits(_ prng: inout PRNG) {
        settings.maxVoters = prng.pick(from: [3, 5, 5, 7])
        let leasesReserved: Int = prng.pick(2...9)
        limits.nameReservationTime = lease * leasesReserved
        guard prng.flipCoin() else { return }
        let bytesWithoutMembers = 300
        let bytesPerMember: Int = prng.pick(70...129)
        limits.decreeSizeBudget = bytesWithoutMembers + memberCount * bytesPerMember
        limits.pendingJoinsMax = prng.pick(1...2)
        limits.nonMemberPeersMax = prng.pick(1...3)
    }
}
