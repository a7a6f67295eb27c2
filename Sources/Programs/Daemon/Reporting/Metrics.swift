// SPDX-License-Identifier: Apache-2.0

internal import Control
internal import Election
internal import Linux
internal import Paxos
internal import Session

/// The totals since the daemon's start, for the metrics.
struct Counters {
    /// Messages to and from a member. Fragments, and copies over several addresses, count as one.
    struct Link {
        let peer: String
        var sent: UInt64 = 0
        var resent: UInt64 = 0
        var received: UInt64 = 0
        var heartbeats: UInt64 = 0
        var acks: UInt64 = 0
    }

    private(set) var links: [Link] = []
    private(set) var roundTrips = Histogram()
    var malformed: UInt64 = 0
    private var leaderChanges: [Cause: UInt64] = [:]
    private var epoch: UInt64 = 0
    private var leaderless = Span.zero
    private var leaderlessSince: Instant?

    /// Starts from the decree on disk, whose leader does not count as a change.
    mutating func begin(_ decided: Decree?) { epoch = decided?.epoch ?? 0 }

    mutating func countSent(_ envelope: Envelope) {
        change(envelope.to) { link in
            link.sent += 1
            if envelope.attempt > 0 { link.resent += 1 }
            if case .heartbeat = envelope.message.body { link.heartbeats += 1 }
        }
    }

    mutating func countReceived(_ message: Message, from node: NodeID, at now: Instant) {
        change(node) { link in
            link.received += 1
            if case .ack = message.body { link.acks += 1 }
        }
        // The peer returns our send time, so check that it makes sense.
        if case .ack(let ack) = message.body, ack.sentAt <= now, ack.sentAt > .zero {
            roundTrips.observe(now - ack.sentAt)
        }
    }

    mutating func countDecided(_ decree: Decree) {
        links.removeAll { decree.state.member(named: $0.peer) == nil }
        guard decree.epoch != epoch else { return }
        epoch = decree.epoch
        leaderChanges[decree.state.cause, default: 0] += 1
    }

    /// Accumulates the time without a leader. Call this whenever this host's answer changes.
    mutating func recordAnswer(_ standing: Standing, at now: Instant) {
        if standing == .unsure {
            leaderlessSince = leaderlessSince ?? now
        } else {
            leaderless = leaderless(at: now)
            leaderlessSince = nil
        }
    }

    func leaderChanges(_ cause: Cause) -> UInt64 { leaderChanges[cause] ?? 0 }

    func leaderless(at now: Instant) -> Span {
        leaderless + (leaderlessSince.map { now - $0 } ?? .zero)
    }

    private mutating func change(_ node: NodeID, _ body: (inout Link) -> Void) {
        if let index = links.firstIndex(where: { $0.peer == node.name }) {
            body(&links[index])
        } else if links.count < ClusterState.memberLimit {
            var link = Link(peer: node.name)
            body(&link)
            links.append(link)
        }
    }
}

extension Node {
    func metrics(at now: Instant) -> String {
        var page = Exposition()
        let status = status(at: now)
        addCluster(status, to: &page, at: now)
        addMembers(status, to: &page)
        addLocks(status, to: &page)
        addNetwork(to: &page, at: now)
        page.add(
            "electd_fsync_duration_seconds",
            "How long writes of the state to disk took.",
            writer.syncs.histogram
        )
        page.add(
            "electd_loop_lag_seconds",
            "How late the daemon woke up.",
            reporter.lateness.histogram
        )
        page.add(
            "electd_renewal_delay_seconds",
            "How long this leader waited for a majority after a heartbeat was due.",
            reporter.renewals.histogram
        )
        page.gauge(
            "electd_renewal_delay_max_seconds",
            "The longest such delay of the last day, without outages.",
            .init(reporter.renewals.worst(at: now) ?? .zero)
        )
        page.gauge(
            "electd_renewal_delay_limit_seconds",
            "The longest such delay that the leader's job survives.",
            .init(timingReport(at: now).margin(stopGuard: job.stopGuard, leads: leads).silence)
        )
        page.gauge(
            "electd_clock_seconds",
            "CLOCK_BOOTTIME. Its rate on each host must be the same.",
            .init(now - Instant.zero)
        )
        return page.text
    }

    private func addCluster(_ status: Status, to page: inout Exposition, at now: Instant) {
        let answer = status.answer
        page.addAnswer(status)
        page.gauge(
            "electd_leader_info",
            "The leader that this host knows.",
            answer.leader.map { [.init(1, ("leader", $0))] } ?? []
        )
        page.gauge("electd_epoch", "The epoch of the newest leader.", .init(answer.epoch))
        page.gauge(
            "electd_lease_remaining_seconds",
            "How long the answer of this host is still valid.",
            .init(answer.role == .unsure ? .zero : Instant(answer.validUntil) - now)
        )
        job.addMetrics(of: status, to: &page)
        page.gauge(
            "electd_paused",
            "Whether elections are paused.",
            .init(status.pausedUntil > UInt64(now))
        )
        page.counter(
            "electd_leader_changes_total",
            "Changes of the leader that this host learned, by reason.",
            Cause.allCases.map {
                .init(reporter.counters.leaderChanges($0), ("reason", $0.description))
            }
        )
        page.counter(
            "electd_leaderless_seconds_total",
            "How long this host knew no leader.",
            .init(reporter.counters.leaderless(at: now))
        )
    }

    private func addMembers(_ status: Status, to page: inout Exposition) {
        let kinds = MemberRole.allCases.flatMap { role in [true, false].map { (role, $0) } }
        page.gauge(
            "electd_members",
            "Members of the cluster by role and agreed state.",
            kinds.map { role, isUp in
                let count = status.members.count { $0.role == role && $0.up == isUp }
                return .init(count, ("role", role.rawValue), ("state", isUp ? "up" : "down"))
            }
        )
        page.gauge(
            "electd_members_unready",
            "Members that are up and not ready.",
            .init(status.unready.count)
        )
        page.gauge(
            "electd_ready",
            "Whether this host can do the leader's work.",
            .init(status.unreadyReasons.isEmpty)
        )
        page.gauge("electd_voters", "Voters of the cluster.", .init(status.quorum.voters))
        page.gauge(
            "electd_voters_reachable",
            "Voters that answer, this host included.",
            .init(status.quorum.reachable)
        )
        page.gauge(
            "electd_voters_needed",
            "Voters that a majority needs.",
            .init(status.quorum.needed)
        )
        page.gauge(
            "electd_members_without_new_key",
            "Members that lack the new cluster key while it is being changed.",
            .init(status.withoutNewKey.count)
        )
    }

    private func addLocks(_ status: Status, to page: inout Exposition) {
        // A host has several claims while its callers collide, but a series may appear only once.
        var oldest: [LockClaim] = []
        for claim in status.locks.sorted(by: { $0.since < $1.since })
        where !oldest.contains(where: { $0.name == claim.name && $0.host == claim.host }) {
            oldest.append(claim)
        }
        page.gauge(
            "electd_lock_held_seconds",
            "How long a member has held a lock.",
            oldest.map {
                .init($0.age(at: WallClock.seconds), ("lock", $0.name), ("holder", $0.host))
            }
        )
    }

    private func addNetwork(to page: inout Exposition, at now: Instant) {
        let members = replica.view(at: now).members.filter { $0.id != me }
        page.gauge(
            "electd_peer_rtt_seconds",
            "The smoothed round trip to a member. Only the leader measures it.",
            members.compactMap { member in
                member.roundTrip.map { .init($0, ("peer", member.id.name)) }
            }
        )
        page.add(
            "electd_rtt_seconds",
            "Round trips of the heartbeats that this host sent.",
            reporter.counters.roundTrips
        )
        for (name, help, value) in [
            (
                "heartbeats", "Heartbeats that this host sent to a member.",
                \Counters.Link.heartbeats
            ),
            ("acks", "Heartbeats of this host that a member answered.", \.acks),
        ] {
            page.counter(
                "electd_peer_\(name)_total",
                help,
                reporter.counters.links.map { .init($0[keyPath: value], ("peer", $0.peer)) }
            )
        }
        for (name, help, value) in [
            ("sent", "Messages that this host sent to a member.", \Counters.Link.sent),
            ("resent", "Messages among them that were sent again.", \.resent),
        ] {
            page.counter(
                "electd_messages_\(name)_total",
                help,
                reporter.counters.links.map {
                    .init($0[keyPath: value], ("from", me.name), ("to", $0.peer))
                }
            )
        }
        page.counter(
            "electd_messages_received_total",
            "Messages that this host received from a member.",
            reporter.counters.links.map { .init($0.received, ("from", $0.peer), ("to", name)) }
        )
        page.counter(
            "electd_packets_sent_total",
            "Datagrams that this host sent.",
            .init(network.datagramsSent)
        )
        page.counter(
            "electd_packets_unsent_total",
            "Datagrams that the kernel did not accept, by cause.",
            FailedSends.Failure.allCases.map {
                .init(network.failedSends[$0], ("cause", $0.rawValue))
            }
        )
        page.counter(
            "electd_packets_received_total",
            "Datagrams that arrived.",
            .init(network.datagramsReceived)
        )
        page.counter(
            "electd_packets_dropped_total",
            "Datagrams that were dropped, by cause.",
            DropCause.allCases.map { .init(network.sessions.drops[$0], ("cause", $0.label)) }
                + [.init(reporter.counters.malformed, ("cause", "invalid_message"))]
        )
    }
}

extension DropCause {
    fileprivate var label: String {
        "\(self)".reduce(into: "") { text, letter in
            text += letter.isUppercase ? "_\(letter.lowercased())" : "\(letter)"
        }
    }
}

extension Exposition {
    mutating func addAnswer(_ status: Status) {
        gauge(
            "electd_build_info",
            "The release, the cluster and the name of this host.",
            .init(
                1,
                ("cluster", status.cluster),
                ("node", status.selfName),
                ("version", status.version)
            )
        )
        gauge("electd_is_leader", "Whether this host leads.", .init(status.answer.role == .leader))
        gauge(
            "electd_has_leader",
            "Whether this host knows a leader whose lease is valid.",
            .init(status.answer.role != .unsure)
        )
    }
}

/// The Prometheus text format 0.0.4. Seconds are printed from nanoseconds, without rounding.
struct Exposition {
    /// The Prometheus metric type.
    enum Kind: String {
        case counter, gauge, histogram
    }

    /// One line of a metric: its labels and its value.
    struct Sample {
        var labels: [(name: String, value: String)]
        var value: String

        init(_ value: some BinaryInteger, _ labels: (String, String)...) {
            self.labels = labels
            self.value = String(value)
        }

        init(_ value: Bool) {
            labels = []
            self.value = value ? "1" : "0"
        }

        init(_ value: Span, _ labels: (String, String)...) {
            self.labels = labels
            self.value = value.inSeconds
        }
    }

    private(set) var text = ""

    mutating func gauge(_ name: String, _ help: String, _ samples: [Sample]) {
        add(name, .gauge, help, samples)
    }

    mutating func gauge(_ name: String, _ help: String, _ sample: Sample) {
        add(name, .gauge, help, [sample])
    }

    mutating func counter(_ name: String, _ help: String, _ samples: [Sample]) {
        add(name, .counter, help, samples)
    }

    mutating func counter(_ name: String, _ help: String, _ sample: Sample) {
        add(name, .counter, help, [sample])
    }

    mutating func add(_ name: String, _ help: String, _ histogram: Histogram) {
        begin(name, .histogram, help)
        var count: UInt64 = 0
        for (bound, more) in zip(Histogram.bounds, histogram.counts) {
            count += more
            line("\(name)_bucket", [("le", bound.inSeconds)], String(count))
        }
        count += histogram.counts[Histogram.bounds.count]
        line("\(name)_bucket", [("le", "+Inf")], String(count))
        line("\(name)_sum", [], histogram.sum.inSeconds)
        line("\(name)_count", [], String(count))
    }

    private mutating func add(_ name: String, _ kind: Kind, _ help: String, _ samples: [Sample]) {
        guard !samples.isEmpty else { return }
        begin(name, kind, help)
        for sample in samples { line(name, sample.labels, sample.value) }
    }

    private mutating func begin(_ name: String, _ kind: Kind, _ help: String) {
        text += "# HELP \(name) \(help)\n# TYPE \(name) \(kind.rawValue)\n"
    }

    private mutating func line(_ name: String, _ labels: [(String, String)], _ value: String) {
        text += name
        if !labels.isEmpty {
            text += "{" + labels.map { "\($0)=\"\(escaped($1))\"" }.joined(separator: ",") + "}"
        }
        text += " \(value)\n"
    }

    private func escaped(_ value: String) -> String {
        value.unicodeScalars.reduce(into: "") { text, scalar in
            switch scalar {
            case "\\": text += "\\\\"
            case "\"": text += "\\\""
            case "\n": text += "\\n"
            default: text.unicodeScalars.append(scalar)
            }
        }
    }
}

/// Counts durations in the fixed buckets that all Prometheus histograms of electd share.
struct Histogram {
    /// The upper bounds, from 100 µs to 10 s. Longer durations have their own bucket.
    static let bounds = [
        100, 250, 500, 1_000, 2_500, 5_000, 10_000, 25_000, 50_000, 100_000, 250_000, 500_000,
        1_000_000, 2_500_000, 5_000_000, 10_000_000,
    ].map(Span.microseconds)

    /// Durations are capped at this value, so that their sum cannot overflow.
    static let longest = Span.seconds(3_600)

    private(set) var counts = [UInt64](repeating: 0, count: bounds.count + 1)
    private(set) var sum = Span.zero

    mutating func observe(_ span: Span) {
        counts[Self.bounds.firstIndex { span <= $0 } ?? Self.bounds.count] += 1
        sum = sum + min(span, Self.longest)
    }
}

extension Span {
    /// The duration in decimal seconds, such as `0.0005` or `12`. A negative duration becomes `0`.
    fileprivate var inSeconds: String {
        let time = max(0, nanoseconds)
        let fraction = time % 1_000_000_000
        guard fraction > 0 else { return String(time / 1_000_000_000) }
        var digits = String(1_000_000_000 + fraction).dropFirst()
        while digits.last == "0" { digits.removeLast() }
        return "\(time / 1_000_000_000).\(digits)"
    }
}
