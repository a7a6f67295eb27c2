// SPDX-License-Identifier: Apache-2.0

import Election
import Paxos

/// Everything that a seed decides before its world begins. Times are in nanoseconds.
package struct Plan: Sendable {
    package let seed: UInt64
    /// The number of founders and the milliseconds for faults, if they were given.
    package private(set) var nodes: Int?
    private var milliseconds: Int?
    /// The file that the plan was read from; nil if the seed has drawn it.
    private var path: String?
    package private(set) var founders: Int
    let spares: Int
    let profile: Profile
    let faults: [Fault]
    private(set) var jobFeatures: [JobFeature] = []
    /// The faults that may happen; nil for all.
    private(set) var only: Selection?
    let settings: Settings
    private(set) var limits = Limits()
    let delay: ClosedRange<Int64>
    let sync: ClosedRange<Int64>
    private(set) var links: [NarrowLink]
    let lossPPM: Int
    let duplicationPPM: Int
    /// How long faults may happen, in true time.
    private(set) var safety: Int64
    /// The largest error of a clock rate.
    let clockPPM: Int64
    /// The founders' entries for the first decree.
    private(set) var ordinary: [MemberEntry]
    /// How many machines may get a copied disk.
    let copies: Int
    /// Whether sessions are real, not sketched.
    let isSealed: Bool
    /// Whether a crash loses promises, which must be reported.
    let isForgetful: Bool
    /// Whether faults destroy a disk only if its cluster can elect a leader without it.
    let keepsMajority: Bool

    private let bits: [Bool]

    package init(
        seed: UInt64,
        nodes: Int? = nil,
        profile: Profile = .swarm,
        only: Selection? = nil,
        safety: Int? = nil
    ) {
        var dice = Dice(seed: seed, 1)
        self.seed = seed
        self.nodes = nodes
        self.profile = profile
        self.only = only
        milliseconds = safety
        clockPPM = ClockBound.slewed.ppm
        isForgetful = profile == .canary
        isSealed = profile.isSealed
        copies = profile == .clones ? 2 : 0
        // Drawn in any case, so that `nodes` does not change the rest of the seed.
        let any = dice.choose([1, 2, 3, 3, 3, 3, 3, 3, 4, 5, 5, 7]) ?? 3
        var wide = Dice(seed: seed, 9)
        // The longest decree needs the labels of 15 hosts.
        let isLongest = profile == .narrow && wide.one(in: 10)
        founders =
            nodes ?? (isLongest ? 15 : [.narrow, .sick].contains(profile) ? max(any, 3) : any)
        links = profile == .narrow ? NarrowLink.some(hosts: founders, &wide) : []
        let labels = isLongest ? MemberEntry.labelLimit : wide.below(MemberEntry.labelLimit + 1)
        // With all faults at once, half of the worlds would otherwise end without a majority.
        keepsMajority = profile == .storm && !wide.one(in: 5)
        faults = profile.faults(&dice)
        if profile == .jobs { jobFeatures = JobFeature.some(seed: seed) }
        // An error in the arithmetic of clocks shows only if the lease is long, the clocks are bad
        // and the network is fast.
        let isTight = faults.contains(.drift) && dice.one(in: 2)
        // The rules of the job have fixed times, which fit the leases of real clusters.
        let leases = profile == .jobs ? [500, 2000, 2000, 2000, 10_000] : [20, 50, 100, 500, 500]
        let drawnLease =
            isTight || [.narrow, .passing].contains(profile) ? 500 : dice.choose(leases) ?? 500
        let isCreated = jobFeatures.contains(.createdSettings) || profile == .sick
        let lease = isCreated ? 2000 : drawnLease
        let rho = isTight ? 50_000 : dice.choose([100, 1000, 1000, 10_000]) ?? 1000
        var settings = Settings(
            leaseMilliseconds: UInt32(lease),
            heartbeatMilliseconds: UInt32(isCreated ? 200 : lease / 5),
            driftPPM: UInt32(rho)
        )
        // The default of two seconds is longer than many runs.
        settings.downAfterMilliseconds = UInt32(lease * (1 + dice.below(6)))
        if profile == .passing { settings.maxVoters = wide.choose([3, 5, 5, 7]) ?? 5 }
        self.settings = settings
        var slowest = isTight ? 400_000 : Int64(lease) * 1_000_000 / 20
        if [.jobs, .sick].contains(profile) { slowest = min(slowest, 5_000_000) }
        if profile == .far { slowest = Int64(lease) * 1_000_000 * dice.pick(1...3) }
        let delayFrom = dice.pickLog(20_000...slowest / 2)
        delay = delayFrom...dice.pickLog(delayFrom...slowest)
        let syncFrom = dice.pickLog(50_000...slowest / 2)
        sync = syncFrom...dice.pickLog(syncFrom...slowest)
        lossPPM =
            faults.contains(.loss) ? Int(dice.pickLog(1000...300_000)) : 0
        duplicationPPM =
            faults.contains(.duplication) ? Int(dice.pickLog(1000...300_000)) : 0
        let usual = Int64(lease) * 1_000_000 * dice.pick(20...60)
        self.safety = safety.map { Int64($0) * 1_000_000 } ?? usual
        if profile == .passing {
            spares = max(1, 5 + dice.below(4) - founders)
            limits = Limits(hosts: founders + spares, lease: settings.lease, &wide)
        } else {
            spares = faults.contains(.membership) ? dice.below(3) + 1 : 0
        }
        bits = Fault.allCases.map { [faults] in faults.contains($0) }
        var odd = Dice(seed: seed, 2)
        ordinary = (0..<founders).map { index in
            var member = MemberEntry(id: .nobody)
            if profile == .sick { return member }
            // The first host can always lead.
            if index > 0, odd.one(in: 8) { member.role = .witness }
            if index > 0, odd.one(in: 10) { member.role = .observer }
            if index > 0, odd.one(in: 10) { member.priority = 0 }
            if odd.one(in: 4) { member.priority = member.priority == 0 ? 0 : 200 }
            // Long decrees, which need several datagrams.
            if profile == .narrow {
                let value = String(repeating: "v", count: MemberEntry.labelLength - 4)
                member.labels = (0..<labels).map { Label(key: "k\($0)", value: value) }
            } else if profile.isSealed, odd.one(in: 3) {
                member.labels = (0...odd.below(12)).map {
                    Label(key: "k\($0)", value: String(repeating: "v", count: odd.below(240)))
                }
            }
            return member
        }
    }

    init(seed: UInt64, shape: Shape) {
        self.seed = seed
        nodes = nil
        milliseconds = nil
        only = nil
        profile = .calm
        founders = shape.members
        spares = 0
        copies = 0
        links = []
        faults = shape.lossPPM > 0 ? [.loss] : []
        settings = Settings(
            leaseMilliseconds: UInt32(shape.lease.millisecondsUp),
            heartbeatMilliseconds: UInt32(shape.heartbeat.millisecondsUp)
        )
        func around(_ span: Span) -> ClosedRange<Int64> {
            let middle = max(span.nanoseconds, 1000)
            return middle * 9 / 10...middle
        }
        delay = around(shape.roundTrip / 2)
        sync = around(shape.sync)
        lossPPM = shape.lossPPM
        duplicationPPM = 0
        // Years: `Shape` stops the world.
        safety = 1 << 60
        clockPPM = 100
        isSealed = false
        isForgetful = false
        keepsMajority = false
        bits = Fault.allCases.map { [faults] in faults.contains($0) }
        ordinary = Array(repeating: MemberEntry(id: .nobody), count: shape.members)
    }

    /// A saved plan. Nothing is drawn here, so it stays the same when the generator above changes.
    package init(seed: UInt64, file: PlanFile) throws(PlanFile.Mistake) {
        self.seed = seed
        path = file.path
        profile = try file.row("profile").choice()
        isSealed = profile.isSealed
        isForgetful = profile == .canary
        keepsMajority = try file.row("keeps-majority").number(in: 0...1) == 1
        faults = try file.faults()
        jobFeatures = try file.jobFeatures()
        bits = Fault.allCases.map { [faults] in faults.contains($0) }
        settings = try file.settings()
        limits = try file.limits()
        ordinary = try file.founders()
        links = try file.links()
        founders = ordinary.count
        spares = try file.row("spares").number(in: 0...15)
        copies = try file.row("copies").number(in: 0...15)
        delay = try file.row("delay-ns").times()
        sync = try file.row("sync-ns").times()
        lossPPM = try file.row("loss-ppm").number(in: 0...1_000_000)
        duplicationPPM = try file.row("duplication-ppm").number(in: 0...500_000)
        clockPPM = try file.row("clock-ppm").number(in: 1...ClockBound.slewed.ppm)
        safety = try file.row("safety-ms").number(in: 1...1_000_000) * 1_000_000
    }

    func has(_ fault: Fault) -> Bool { bits[fault.rawValue] }

    /// Whether the job must survive all faults of this world.
    var hasOnlyTolerableFaults: Bool { has(.ripple) }

    /// Whether leaders run a job. In the other half of the worlds a hand-over waits for nothing.
    var hasJobs: Bool {
        !seed.isMultiple(of: 2) || profile == .narrow || profile == .jobs || profile == .sick
    }

    /// Whether a job that is asked to stop first changes a label, and waits for the result.
    var stopsWithCommand: Bool { profile == .sick && seed.isMultiple(of: 3) }

    var lease: Int64 { settings.lease.nanoseconds }

    /// The longer lease for a restart.
    var grace: Int64 { lease * 4 }

    var members: Int { founders + spares }

    package var hosts: Int { members + copies }

    /// The same plan with fewer hosts, fewer faults or less time for them.
    package func reduced(
        nodes: Int? = nil,
        only: Selection? = nil,
        safety: Int? = nil
    ) -> Plan {
        let nodes = nodes ?? self.nodes
        let only = only ?? self.only
        let safety = safety ?? milliseconds
        guard path != nil else {
            return Plan(seed: seed, nodes: nodes, profile: profile, only: only, safety: safety)
        }
        var plan = self
        plan.nodes = nodes
        plan.only = only
        plan.milliseconds = safety
        if let safety { plan.safety = Int64(safety) * 1_000_000 }
        if let nodes, nodes < founders {
            plan.founders = nodes
            plan.ordinary = Array(ordinary.prefix(nodes))
            plan.links = links.filter { $0.host < nodes }
        }
        return plan
    }

    /// The options of `electsim` that select this plan, without the seed.
    package var options: String {
        var words = ""
        if let nodes { words += " --nodes \(nodes)" }
        if let path { words += " --plan \(path)" }
        if path == nil, profile != .swarm { words += " --profile \(profile.rawValue)" }
        if let only { words += " --only \(only)" }
        if let milliseconds { words += " --safety \(milliseconds)" }
        return words
    }

    /// The command that repeats the run.
    package var command: String { "electsim replay \(seed)\(options)" }

    package var table: String {
        func span(_ range: ClosedRange<Int64>) -> String {
            "\(Span(nanoseconds: range.lowerBound)) to \(Span(nanoseconds: range.upperBound))"
        }
        var rows = [
            ("seed", "\(seed)"),
            ("hosts", "\(founders) found the cluster, \(spares) more may be added"),
            ("sessions", isSealed ? "real" : "sketched"),
            (
                "settings",
                "lease \(settings.lease), heartbeat \(settings.heartbeat), "
                    + "drift \(settings.driftPPM) ppm"
            ),
            ("packets", "under way for \(span(delay))"),
            ("syncs", "take \(span(sync))"),
            ("safety phase", "\(Span(nanoseconds: safety))"),
        ]
        rows += jobFeatures.map { ("job", "\($0)") }
        rows += links.map { ("link", $0.summary) }
        if let only { rows.append(("only", "\(only)")) }
        for fault in faults where only?.has(fault) ?? true {
            switch fault {
            case .loss: rows.append(("fault", "\(fault.summary): \(lossPPM) in a million"))
            case .duplication:
                rows.append(("fault", "\(fault.summary): \(duplicationPPM) in a million"))
            default: rows.append(("fault", fault.summary))
            }
        }
        return rows.map { row in
            row.0 + String(repeating: " ", count: 14 - row.0.count) + row.1
        }.joined(separator: "\n")
    }
}
