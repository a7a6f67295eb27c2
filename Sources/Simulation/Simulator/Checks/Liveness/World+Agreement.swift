// SPDX-License-Identifier: Apache-2.0

import Election
import JobRules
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

    func agree(_ own: Int) -> Bool {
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
}
