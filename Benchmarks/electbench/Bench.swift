// SPDX-License-Identifier: Apache-2.0

import Linux

struct Bench: ~Copyable {
    private let options: Options
    private let sync: SyncCost
    private var figures: [Figure] = []

    init(_ options: Options) throws {
        self.options = options
        sync = try SyncCost(in: options.site.disk)
    }

    /// Returns whether every figure is within its bound.
    mutating func run() throws -> Bool {
        say("machine: \(try machine())")
        // The first syncs also flush earlier writes of other programs.
        _ = try sync.measure(writers: 3, syncs: 50)
        let one = Spread(try sync.measure(writers: 1, syncs: 200))
        let three = Spread(try sync.measure(writers: 3, syncs: 200))
        say(
            "disk: a write of 4 KiB and its sync take \(decimal(one.median, 2)) ms with one writer "
                + "and \(decimal(three.median, 2)) ms with three (median)"
        )
        say("")
        say(Figure.heading)
        try measureFailover()
        try measureColdStart()
        try measureDefaults()
        return finish()
    }

    private mutating func measureFailover() throws {
        for (lease, bound) in [(500, 520), (20, 30)] as [(Int, Double)] {
            let name = "failover after SIGKILL, lease \(lease) ms"
            guard isWanted(name) else { continue }
            let cluster = try newCluster("failover-\(lease)", lease: lease)
            try measure(name, bound: bound) { phase in try failover(cluster, phase: phase) }
        }
    }

    private mutating func measureColdStart() throws {
        let name = "cold start of an empty cluster"
        guard isWanted(name) else { return }
        let site = options.site
        var number = 0
        try measure(name, bound: 100) { _ in
            number += 1
            return try coldStart("cold-\(number)", at: site)
        }
    }

    /// The idle time comes last, because real daemons have answered requests before they are idle.
    private mutating func measureDefaults() throws {
        let cluster = try newCluster("defaults", lease: nil)
        let changes: [(String, (Double) throws -> Double)] = [
            ("hand-over by SIGTERM", { try handOverByStop(cluster, phase: $0) }),
            ("hand-over by transfer", { try handOverByTransfer(cluster, phase: $0) }),
        ]
        for (name, change) in changes where isWanted(name) {
            try measure(name, bound: 5, change)
        }
        for (name, kind) in [("SIGUSR1", RestartKind.orderly), ("SIGKILL", .crash)] {
            try measureRestart("restart of the leader after \(name)", cluster, kind)
        }
        try measureRequests(cluster)
        try measureIdle(cluster)
    }

    private mutating func measureRestart(
        _ name: String,
        _ cluster: Cluster,
        _ kind: RestartKind
    ) throws {
        guard isWanted(name) else { return }
        var changes = 0.0
        try measure("\(name): leads again") { phase in
            let taken = try restart(cluster, kind, phase: phase)
            if taken == nil { changes += 1 }
            return taken
        }
        add("\(name): changes, in all", .each, [changes], bound: 0)
    }

    private mutating func measureRequests(_ cluster: Cluster) throws {
        let leader = try cluster.settled().leader
        let names = ("GetLeader on an open connection", "lease page check", "electctl leader")
        if isWanted(names.0) {
            let taken = try (0..<7).map { _ in try costOfGetLeader(leader, calls: 10_000) }
            add(names.0, .microseconds, taken, bound: 15)
        }
        if isWanted(names.1) {
            let taken = try (0..<7).map { _ in try costOfLeasePage(leader.lease, looks: 1_000_000) }
            add(names.1, .nanoseconds, taken, bound: 60)
        }
        if isWanted(names.2) {
            add(
                names.2,
                .milliseconds,
                try (0..<51).map { _ in try costOfCommand(leader) },
                bound: 4
            )
        }
    }

    private mutating func measureIdle(_ cluster: Cluster) throws {
        guard isWanted("idle") else { return }
        let seen = try watchIdle(cluster, seconds: options.idleSeconds)
        add("idle leader: processor", .percent, seen.leader, bound: 0.35)
        add("idle follower: processor", .percent, seen.followers, bound: 0.2)
        // Locked memory includes all pages of the program.
        add("idle: PSS", .mebibytes, seen.proportionalSetSize, bound: 14)
        add("idle: RSS", .mebibytes, seen.residentSetSize, bound: 35)
        add("idle: threads", .each, seen.threads, bound: 2)
        add("idle: datagrams of the cluster", .perSecond, seen.packets)
        add("idle: bytes of the cluster", .perSecond, seen.bytes)
    }

    /// Measures the disk before each change, because the bound depends on the cost of a sync at
    /// that time.
    private mutating func measure(
        _ name: String,
        bound: Double? = nil,
        _ change: (Double) throws -> Double?
    ) throws {
        var (taken, syncs) = ([Double](), [Double]())
        for round in 0..<options.rounds {
            syncs += try sync.measure(writers: 3, syncs: 12)
            if let time = try change(Double(round) / Double(options.rounds)) { taken.append(time) }
        }
        if taken.isEmpty { return }
        add(name, .milliseconds, taken, bound: bound, sync: Spread(syncs).median)
    }

    private func newCluster(_ name: String, lease: Int?) throws -> Cluster {
        let cluster = try Cluster(name, at: options.site, leaseMilliseconds: lease)
        try cluster.start()
        return cluster
    }

    private func isWanted(_ name: String) -> Bool {
        options.only.isEmpty || name.contains(options.only) || options.only.contains(name)
    }

    private mutating func add(
        _ name: String,
        _ unit: Unit,
        _ values: [Double],
        bound: Double? = nil,
        sync: Double? = nil
    ) {
        let figure = Figure(
            name: name,
            unit: unit,
            spread: Spread(values),
            bound: bound,
            sync: sync
        )
        figures.append(figure)
        say(figure.line(scale: options.boundScale))
    }

    private func finish() -> Bool {
        let scale = options.boundScale
        let over = figures.filter { $0.isWithin(scale: scale) == false }.map(\.name)
        let within = figures.count { $0.isWithin(scale: scale) == true }
        let which = over.isEmpty ? "" : ": " + over.joined(separator: "; ")
        say("")
        say("bench: \(within) figures within their bounds, \(over.count) over\(which)")
        return over.isEmpty && within > 0
    }
}
