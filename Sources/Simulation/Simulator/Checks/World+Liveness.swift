// SPDX-License-Identifier: Apache-2.0

import JobRules
import Election
import Paxos

// The second phase, without faults: the hosts that are up must elect a leader in time, and agree.

extension World {
    /// The time that an election may take.
    ///
    /// It has a hold-off, a lease, and two more leases because links were cut; the round trips and
    /// syncs of canvass, Prepare, Accept, a recovered value and the first heartbeat; and the
    /// stagger of every host. A host needs up to a second to suspect a dead session, and then the
    /// longest retransmission timeout, half a second.
    var bound: Int64 {
        let trip = plan.delay.upperBound * 2
        let lease = plan.lease
        let sync = plan.sync.upperBound
        let stagger = max(.milliseconds(5), trip * 2 + sync * 4) * Int64(plan.hosts)
        let deadSession = Moment.milliseconds(1500)
        // Half-open handshakes of old processes delay new ones.
        let halfOpen: Int64 = plan.isSealed ? .seconds(6) : 0
        // A voter that has granted the longer lease for a restart serves no other host for as long,
        // and again after its own start.
        let grace = plan.has(.stop) ? plan.grace * 5 / 2 : 0
        // The others find a moved host by its next messages. Both ends suspect a session once a
        // second, and the canvass is repeated half a second later.
        let search: Int64 = plan.has(.move) ? .milliseconds(1500) : 0
        let once = lease * 4 + grace + trip * 7 + sync * 8 + stagger
        // Several attempts fail before the leader asks for a longer lease.
        let attempts: Int64 = plan.profile == .far ? 6 : 1
        // A promise, an Accept and the decree may each cross a narrow link.
        return once * attempts + deadSession + halfOpen + search + plan.transferTime * 3
    }

    /// How long the last checks wait for work that is under way. An election and a few decrees must fit.
    var settleTimeout: Int64 { max(.seconds(30), plan.sync.upperBound * 40) }

    /// Whether the hosts that are up can elect a leader: each decree, from the newest one that a
    /// majority of its voters holds, needs a live majority and a voter that may lead (R22,
    /// leaving). Without a decree, all founders are needed with their disks.
    func isElectable(_ own: Int) -> Bool {
        func isAlive(_ node: NodeID) -> Bool {
            hosts.contains {
                $0.node == node && !$0.isRetired && !$0.staysDown && cluster(of: $0.index) == own
            }
        }
        func holds(_ node: NodeID, _ slot: Slot) -> Bool {
            hosts.contains {
                $0.node == node && ($0.record?.decided?.slot ?? 0) >= slot
                    && cluster(of: $0.index) == own
            }
        }
        guard histories[own].newest != nil else {
            return hosts.prefix(plan.founders).allSatisfy { $0.incarnation == 0 }
        }
        for decree in histories[own].chosen.reversed() {
            guard decree.quorum.isMet(where: isAlive),
                decree.quorum.voters.contains(where: { voter in
                    isAlive(voter) && decree.state.member(voter)?.mayLead ?? false
                })
            else { return false }
            if decree.quorum.isMet(where: { isAlive($0) && holds($0, decree.slot) }) {
                return true
            }
        }
        return histories.count == 1
            && hosts.prefix(plan.founders).allSatisfy { $0.incarnation == 0 && !$0.staysDown }
    }

    var isElectable: Bool { histories.indices.contains { isElectable($0) } }

    /// Whether one host leads and all members that are up follow it, by the newest decree.
    var agree: Bool {
        if histories.count == 1 { return agree(0) }
        let living = histories.indices.filter { isElectable($0) }
        return !living.isEmpty && living.allSatisfy { agree($0) }
    }

    private func agree(_ own: Int) -> Bool {
        guard let newest = histories[own].newest else { return false }
        var isLed = false
        for host in hosts where !host.staysDown && !host.isRetired {
            guard newest.state.member(host.node) != nil, cluster(of: host.index) == own else {
                continue
            }
            // The page of a dead process stays, and says nothing about the next process.
            guard host.process != nil, host.page.decree == newest,
                host.page.validUntil > host.clock.now(at: now)
            else { return false }
            switch host.page.standing {
            case .leader: isLed = true
            case .follower: break
            case .unsure: return false
            }
        }
        return isLed
    }

    /// A host that meets a survivor just after a stall cannot tell how old its queued messages are. It
    /// abstains for ten seconds or five leases, and then gives way (R25, recovery).
    var isGivingWay: Bool {
        guard histories.count > 1, now < ending.faultsEndedAt + .seconds(13) + plan.lease * 8 else {
            return false
        }
        return hosts.contains {
            $0.process?.replica.view(at: $0.clock.now(at: now)).abstains == true
        }
    }

    /// A connected majority has a leader in time.
    func boundedElection() {
        violate(
            "boundedElection",
            "no agreement \(Span(nanoseconds: bound)) after the last fault; " + activities
        )
    }

    var activities: String {
        hosts.map { host in
            let view = host.process?.replica.view(at: host.clock.now(at: now))
            return "\(host.node): \(host.page.standing) slot=\(host.page.decree?.slot ?? 0), "
                + (host.isRetired ? "removed" : host.staysDown ? "out" : view?.activity ?? "down")
        }.joined(separator: "; ")
    }

    var reasonToWait: Waiver? {
        // New addresses are written after some seconds, and a removed host asks ever less often.
        if !addressesAreWritten { return .newAddress }
        if remainingHost != nil { return .removal }
        guard !agree else { return nil }
        // A leader that sometimes loses its lease makes it longer after a while.
        if plan.profile == .far { return .longerLease }
        // Hosts that meet a survivor without a leader give way only after a second (R25).
        return histories.count > 1 && now < ending.settledAt + .seconds(1) ? .givingWay : nil
    }

    /// A connected majority keeps its leader.
    /// The leader changes only if `preempt-after` is set and the new one has a higher priority.
    func leadershipIsStable() {
        for (own, since) in ending.settledSlots.enumerated() {
            if histories.count == 1 || isElectable(own) { leadershipIsStable(in: own, since) }
        }
    }

    func leadershipIsStable(in own: Int, _ since: Slot) {
        let history = histories[own]
        for decree in history.chosen where decree.slot > since {
            // A command from before the idle time may be recovered and decided now.
            guard let before = history.chosen(decree.slot - 1), decree.leader != before.leader,
                !waive(.lateCommand, if: [.transfer, .stop, .drain].contains(decree.state.cause)),
                // Over a long way a leader may lose its lease until the lease is long enough.
                !waive(.shortLease, if: plan.profile == .far && decree.state.cause == .expired)
            else { continue }
            if !decree.preempts(before) {
                violate(
                    "leadershipIsStable",
                    "\(before.leader) (priority \(before.leaderPriority)) led in epoch "
                        + "\(before.epoch), then \(decree.leader) (priority "
                        + "\(decree.leaderPriority)) did, and nothing was wrong"
                )
            }
        }
    }
}

extension Decree {
    fileprivate var leaderPriority: Int { Int(state.member(leader)?.priority ?? 0) }

    /// Whether `preempt-after` explains a change of leader since an earlier decree.
    func preempts(_ earlier: Decree) -> Bool {
        leader != earlier.leader && state.settings.preemptAfter != nil
            && leaderPriority > earlier.leaderPriority
    }
}

extension World {
    /// A removed host leaves if a majority of the next voters is up (R22). A host whose disk never
    /// had a decree with it as a member may ask to join instead.
    func removedHostsLeave() {
        waive(.strandedHost, if: hosts.contains { removal(of: $0) != nil && !mustLeave($0) })
        guard let node = remainingHost else { return }
        violate("removedHostsLeave", "\(node) was removed and does not exit")
    }

    var remainingHost: NodeID? { hosts.first(where: mustLeave)?.node }

    /// The decree that has removed a host that still runs. A host that was forgotten asks to join
    /// again, which `hostsGetIn` checks.
    private func removal(of host: Host) -> Decree? {
        let node = host.node
        let history = histories[cluster(of: host.index)]
        guard host.process != nil, !plan.has(.turnover), let record = host.record,
            record.promised > .zero || record.decided?.state.member(node) != nil,
            history.newest?.state.member(node) == nil,
            let last = history.chosen.last(where: { $0.state.member(node) != nil })
        else { return nil }
        return history.chosen(last.slot + 1)
    }

    private func mustLeave(_ host: Host) -> Bool {
        let own = cluster(of: host.index)
        guard let removal = removal(of: host), let newest = histories[own].newest,
            // After a recovery, the cluster that was left may have no majority for this.
            histories.count == 1 || isElectable(own),
            removal.quorum.isMet(where: { voter in
                hosts.contains {
                    $0.node == voter && $0.process != nil && cluster(of: $0.index) == own
                }
            })
        else { return false }
        // The members no longer contact the removed host, so it must find one of them.
        return !plan.has(.move) || hosts.contains { isFound($0, by: host, in: newest) }
    }

    private func isFound(_ member: Host, by host: Host, in newest: Decree) -> Bool {
        member.process != nil && newest.state.member(member.node) != nil
            && (member.move == 0 || knows(host.index, member.index))
    }
}

extension World {
    /// When nothing happens, a leader sends only heartbeats and a follower only acks, all short.
    func idleIsCheap(for stretch: Int64) {
        guard let newest = history.newest else { return }
        let members = Int64(newest.state.members.count)
        // The fastest clock gains a tenth. A leader sends 11 heartbeats in the time of 9, because
        // it counts only that share of its lease (R15, heartbeats and grants).
        let heartbeat = newest.state.settings.heartbeat.nanoseconds
        let renewals = stretch * 121 / (heartbeat * 90) + 3
        // The leader repeats a heartbeat if its ack is late. Allow a tenth more for that.
        let beats = renewals + renewals / 10
        for host in hosts where newest.state.member(host.node) != nil {
            let others = newest.leader == host.node ? members - 1 : 1
            // Hosts repeat unanswered requests at growing intervals, mostly to members that are
            // down. Such a request may contain the decree.
            let again = 2 * members
            let messages = beats * others + again
            let bytes = messages * (200 + 8 * members) + again * Int64(newest.bytes.count)
            if host.idle.messages > messages || host.idle.bytes > bytes {
                violate(
                    "idleIsCheap",
                    "\(host.node) sent \(host.idle.messages) messages of \(host.idle.bytes) bytes "
                        + "in \(Span(nanoseconds: stretch)), may send \(messages) of \(bytes)"
                )
            }
        }
    }
}

struct Traffic: Hashable {
    var messages: Int64 = 0
    var bytes: Int64 = 0
}

extension World {
    /// A ready host leads soon, if one may lead.
    func readyHostLeads() {
        if hosts.indices.contains(where: { hosts[$0].isReady && leads($0) }) { return }
        guard isElectable, let ready = readyCandidates.first(where: ending.readyHosts.contains)
        else {
            waive(.noReadyHost)
            return
        }
        violate("readyHostLeads", "\(ready) is ready, and no ready host leads; " + activities)
    }
}
