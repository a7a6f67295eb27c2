// SPDX-License-Identifier: Apache-2.0

import Control
import Election
import Linux
import Paxos
import Session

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
            "electd_members_unwritable",
            "Members that answer, but cannot store their state.",
            .init(status.unwritable.count)
        )
        page.gauge(
            "electd_ready",
            "Whether this host can do the leader's work.",
            .init(status.unreadyReasons.isEmpty)
        )
        page.gauge("electd_voters", "Voters of the cluster.", .init(status.quorum.voters))
        page.gauge(
            "electd_voters_reachable",
            "Voters that answer and can store a vote, this host included.",
            .init(status.workingVoters)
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
        page.gauge(
            "electd_locks_abandoned",
            "Locks of this host that are still held although their holder is gone.",
            .init(status.locks.count { $0.isHolderGone == true })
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
