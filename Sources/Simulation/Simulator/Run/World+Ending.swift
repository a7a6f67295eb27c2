// SPDX-License-Identifier: Apache-2.0

import Election
import JobRules
import Paxos

extension World {
    /// How long the last checks wait for work that is under way. An election and a few decrees must fit.
    var settleTimeout: Int64 { max(.seconds(30), plan.sync.upperBound * 40) }

    /// A connected majority has a leader in time.
    func boundedElection() {
        violate(
            "boundedElection",
            "no agreement \(Span(nanoseconds: bound)) after the last fault; " + activities
        )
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
}

// The events that take a world through the phases of its `Ending`.

extension World {
    mutating func endFaults() {
        ending.beginRecovery(at: now)
        trace.record(now, -1, .calm, 0, "THE FAULTS ARE OVER")
        mendAllPaths()
        if plan.profile != .sick { keepMinorityDown() }
        restoreLostAddresses()
        for host in hosts.indices {
            if host >= plan.members, hosts[host].stateOwner == host { continue }
            guard let process = hosts[host].process else {
                queue.plan(.boot(host: host), at: now + 1)
                continue
            }
            if process.isPaused { wake(host, process.run) }
            freeDisk(of: host)
        }
        if plan.has(.control) { return queue.plan(.control(.poll), at: now + bound) }
        if plan.profile == .jobs { return expectJob() }
        queue.plan(.agreementDue, at: now + bound)
        detectAgreement()
    }

    /// In half of the worlds a minority of the voters stays down: a majority must be enough.
    private mutating func keepMinorityDown() {
        guard plan.spares == 0, !hasLostDisks, !plan.has(.recovery), faultDice.one(in: 2),
            let decree = history.newest
        else { return }
        let voters = decree.quorum.voters.count
        for host in hosts.indices.shuffled(using: &faultDice).prefix((voters - 1) / 2) {
            crash(host, power: true)
            hosts[host].staysDown = true
            trace.record(now, host, .staysDown, 0, "stays down")
        }
    }

    mutating func detectAgreement() {
        guard ending.phase == .recovery, !hasCopies, plan.profile != .jobs else { return }
        if leader == nil { ending.wasLeaderless = true }
        guard agree else { return }
        ending.beginSettling(at: now, readyHosts: readyCandidates)
        trace.record(
            now,
            -1,
            .agreement,
            UInt64(now - ending.faultsEndedAt),
            "all agree, \(Span(nanoseconds: now - ending.faultsEndedAt)) after the last fault"
        )
        // For a while hosts still forward older commands and repeat releases, and they suspect a
        // session that a restart has ended only once a second.
        let rest = max(plan.lease * 6, plan.isSealed ? .seconds(3) : 0)
        let handOver = expectReadyLeader()
        queue.plan(.beginObservation, at: now + handOver + rest + plan.transferTime)
    }

    mutating func beginObservation() {
        // A leader that restarts before a new address is written does not find that member, and may
        // lose its lease.
        let addressDeadline = ending.faultsEndedAt + .seconds(30)
        if !agree, !addressesAreWritten, isElectable, now < addressDeadline {
            waive(.newAddress)
            return queue.plan(.beginObservation, at: now + plan.lease)
        }
        if waitsForMembers() { return queue.plan(.beginObservation, at: now + plan.lease) }
        if beginDecreeTrial() {
            return queue.plan(.beginObservation, at: now + plan.lease * 4 + plan.transferTime * 2)
        }
        decreesPassNarrowLinks()
        // The cluster is not idle while a new decree is under way.
        ending.beginObservation(at: now, slots: histories.map(\.highest), isIdle: agree)
        queue.plan(.endObservation, at: now + plan.lease * 4)
    }

    mutating func handleMissedDeadline() {
        if waive(.copies, if: hasCopies) {
            isOver = true
            return livingCopiesAreFound()
        }
        guard ending.phase == .recovery else { return }
        guard isElectable || plan.has(.turnover) else {
            waive(history.newest == nil ? .lostFounder : .lostMajority)
            isOver = true
            return
        }
        if waive(.givingWay, if: isGivingWay) { return queue.plan(.agreementDue, at: now + bound) }
        boundedElection()
    }

    /// Checks four leases later that all hosts still agree. They disagree while a new decree is
    /// under way, so after a new one the check is repeated a lease later.
    mutating func endObservation() {
        if isElectable, !agree, ending.extendObservation(for: histories.map(\.highest)) {
            waive(.newDecree)
            queue.plan(.endObservation, at: now + plan.lease)
            return
        }
        if isElectable, now < ending.settledAt + settleTimeout, let reason = reasonToWait {
            waive(reason)
            queue.plan(.endObservation, at: now + plan.lease)
            return
        }
        isOver = true
        if waive(.lateLoss, if: !isElectable) { return }
        waive(.lostCluster, if: !histories.indices.allSatisfy { isElectable($0) })
        waive(.unwrittenAddress, if: !hasRoom(for: 16) && hosts.contains { $0.move != 0 })
        movedHostsAreWrittenDown()
        leadershipIsStable()
        if !agree { violate("leadershipIsStable", "all hosts agreed, and no longer do") }
        removedHostsLeave()
        if histories.count == 1, history.highest == ending.settledSlots[0], plan.profile != .far {
            idleIsCheap(for: now - ending.settledAt)
        } else {
            waive(.notIdle)
        }
        beginReturnTrial()
    }
}
