// SPDX-License-Identifier: Apache-2.0

/// One experiment on a new cluster, and the figures that it yields.
struct Trial {
    /// The conditions of one measurement.
    struct Run {
        /// Its daemons have not been started.
        let cluster: Cluster
        let isBaseline: Bool
        /// The fraction of a heartbeat interval after which a fault happens.
        let phase: Double

        /// Starts the daemons, and returns at `phase`.
        func start() throws -> Cluster.Leadership {
            try cluster.start()
            return try cluster.settled(phase: phase)
        }
    }

    var figures: [Figure]
    var settings = LeaseSettings.short
    /// Returns a value for each figure, or nil if a leader that should have stayed was lost.
    var measure: (Run) throws -> [Double]?
}

extension Trial {
    private init(
        _ figure: Figure,
        with settings: LeaseSettings = .short,
        measure: @escaping (Run) throws -> Double?
    ) {
        self.init(figures: [figure], settings: settings) { try measure($0).map { [$0] } }
    }

    static var all: [Trial] { changes + requests + [idle] }

    private static var changes: [Trial] {
        [
            Trial(
                Figure("failover after SIGKILL, lease 2 s", .milliseconds, limit: 1.1),
                with: .usual
            ) {
                try failover($0.start())
            },
            Trial(Figure("failover after SIGKILL, lease 500 ms", .milliseconds, limit: 1.1)) {
                try failover($0.start())
            },
            Trial(Figure("failover after SIGKILL, lease 20 ms", .milliseconds), with: .tiny) {
                try failover($0.start())
            },
            Trial(Figure("cold start of an empty cluster", .milliseconds)) {
                try coldStart($0.cluster)
            },
            Trial(Figure("hand-over by SIGTERM", .milliseconds)) { try handOverByStop($0.start()) },
            Trial(Figure("hand-over by transfer, lease 2 s", .milliseconds), with: .usual) {
                try handOverByTransfer($0.start())
            },
            Trial(Figure("restart of the leader after SIGUSR1", .milliseconds)) {
                try restart($0.start(), of: $0.cluster, .orderly)
            },
            Trial(Figure("restart of the leader after SIGKILL", .milliseconds)) {
                try restart($0.start(), of: $0.cluster, .crash)
            },
        ]
    }

    private static var requests: [Trial] {
        [
            Trial(Figure("GetLeader on an open connection", .microseconds)) {
                try costOfGetLeader($0.start().leader, calls: 5000)
            },
            // The reader is linked into this program, so the other build has none to compare with.
            // A reading of the clock is most of its work, and serves as the baseline instead.
            Trial(Figure("lease page check, beside a clock read", .nanoseconds, limit: 2)) { run in
                let page = try run.start().leader.lease
                return run.isBaseline ? costOfClock() : try costOfLeasePage(page)
            },
            Trial(Figure("electctl leader", .milliseconds)) {
                try costOfCommand(["leader"], on: $0.start().leader)
            },
            besidePlainLeader("leader", "--print", "host"),
            besidePlainLeader("wait-leader"),
        ]
    }

    /// Applications run these commands too, so they should cost about as much as `electctl leader`.
    private static func besidePlainLeader(_ words: String...) -> Trial {
        let name = "\(words.joined(separator: " ")), beside leader"
        return Trial(Figure(name, .milliseconds, limit: 1.3)) { run in
            try costOfCommand(run.isBaseline ? ["leader"] : words, on: run.start().leader)
        }
    }

    private static var idle: Trial {
        let rows: [(figure: Figure, value: KeyPath<IdleCosts, Double>)] = [
            (Figure("idle leader: processor", .percent), \.leader),
            (Figure("idle follower: processor", .percent), \.follower),
            (Figure("idle leader: PSS", .mebibytes, limit: 1.1), \.proportionalSetSize),
            (Figure("idle leader: RSS", .mebibytes, limit: 1.1), \.residentSetSize),
            (Figure("idle leader: threads", .each, limit: 1), \.threads),
            (Figure("idle cluster: datagrams", .perSecond, limit: 1.1), \.packets),
            (Figure("idle cluster: bytes", .perSecond, limit: 1.1), \.bytes),
        ]
        return Trial(figures: rows.map(\.figure)) { run in
            let leadership = try run.start()
            // Real daemons have answered requests before they are idle.
            _ = try costOfGetLeader(leadership.leader, calls: 1000)
            let costs = try watchIdle(leadership, seconds: 2)
            guard try run.cluster.settled().epoch == leadership.epoch else { return nil }
            return rows.map { costs[keyPath: $0.value] }
        }
    }
}
