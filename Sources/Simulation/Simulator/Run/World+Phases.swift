// SPDX-License-Identifier: Apache-2.0

import Election
import JobRules
import Paxos

// The events that take a world through the phases of its `Timeline`.

extension World {
    /// How long the hosts may need to write a new address into the decree.
    private static let newAddressTimeout = Span.seconds(30)
    /// Real sessions are suspected only once a second, so a dead one lingers after a restart.
    private static let sessionSettlingTime = Span.seconds(3)
    /// A host that meets a survivor while it has no leader gives way only after this time (R25).
    private static let givingWayDelay = Span.seconds(1)

    private var observationTime: Span { plan.lease * 4 }

    /// How long the last checks wait for work that is under way. An election and a few decrees must fit.
    private var settlingTimeout: Span { max(.seconds(30), plan.syncTime.upperBound * 40) }

    // Convergence.

    mutating func endFaults() {
        timeline.beginConvergence(at: now)
        log(.faultsEnd, "THE FAULTS ARE OVER")
        cuts.removeAll()
        if plan.profile != .sick { keepMinorityDown() }
        restoreLostAddresses()
        for host in hosts.indices where !isReservedForCopy(host) {
            if let process = hosts[host].process {
                resumeDaemon(on: host, run: process.run)
                endHangingSync(on: host)
            } else {
                schedule(.startDaemon(host: host), after: .nanosecond)
            }
        }
        if plan.has(.control) {
            schedule(.undoSuspensions(.inspect), after: electionBound)
        } else if plan.profile == .jobs {
            beginWatchingJob()
        } else {
            schedule(.agreementDeadline, after: electionBound)
            detectAgreement()
        }
    }

    /// In half of the worlds a minority of the voters stays down, because a majority must be enough.
    private mutating func keepMinorityDown() {
        guard plan.spareCount == 0, !hasLostDisks, !plan.has(.recovery), faultPRNG.flipCoin(),
            let quorum = history.newest?.quorum
        else { return }
        let minorityCount = quorum.voters.count - quorum.needed
        for host in hosts.indices.shuffled(using: &faultPRNG).prefix(minorityCount) {
            powerOff(host)
            log(.staysDown, on: host, "stays down")
        }
    }

    /// Begins the settling once all hosts agree. Must be called whenever a page has changed.
    mutating func detectAgreement() {
        guard timeline.phase == .convergence, !hasCopiedDisks, plan.profile != .jobs else { return }
        if leader == nil { timeline.wasLeaderless = true }
        guard hostsAgree else { return }
        timeline.beginSettling(at: now, readyHosts: readyCandidates)
        let electionTime = now - timeline.faultsEndedAt
        log(
            .agreement,
            detail: electionTime.nanoseconds,
            "all agree, \(electionTime) after the last fault"
        )
        // For a while, hosts still forward older commands and repeat their releases.
        var settlingTime = max(
            plan.lease * 6,
            plan.usesRealSessions ? Self.sessionSettlingTime : .zero
        )
        if plan.has(.readiness) {
            schedule(.readyLeaderDeadline, after: readyLeaderBound)
            settlingTime += readyLeaderBound
        }
        schedule(.beginObservation, after: settlingTime + plan.decreeTransferTime)
    }

    /// Ends a world whose hosts have not agreed in time, which is a violation unless they could not.
    mutating func handleAgreementDeadline() {
        if waive(.copies, if: hasCopiedDisks) {
            isOver = true
            return livingCopiesAreFound()
        }
        guard timeline.phase == .convergence else { return }
        if !canElect, !plan.has(.turnover) {
            waive(history.newest == nil ? .lostFounder : .lostMajority)
            isOver = true
        } else if waive(.givingWay, if: isAnyHostAboutToGiveWay) {
            schedule(.agreementDeadline, after: electionBound)
        } else {
            violate(
                .boundedElection,
                "no agreement \(electionBound) after the last fault; \(hostSummary)"
            )
        }
    }

    // Observation.

    /// Begins the observation, or puts it off while the hosts still have work to do.
    mutating func beginObservation() {
        // A leader that restarts before a new address is written does not find that member, and may
        // lose its lease.
        let addressDeadline = timeline.faultsEndedAt + Self.newAddressTimeout
        if !hostsAgree, !areAddressesInDecree, canElect, now < addressDeadline {
            waive(.newAddress)
            return schedule(.beginObservation, after: plan.lease)
        }
        if awaitsMemberChanges() { return schedule(.beginObservation, after: plan.lease) }
        if beginDecreeTrial() {
            // Both the Accept and the decree must cross the narrow links.
            return schedule(.beginObservation, after: observationTime + plan.decreeTransferTime * 2)
        }
        decreesPassNarrowLinks()
        // The hosts disagree while a new decree is under way, and the cluster is not idle then.
        timeline.beginObservation(at: now, slots: histories.map(\.highestSlot), isIdle: hostsAgree)
        schedule(.endObservation, after: observationTime)
    }

    /// Makes the last checks, or puts them off while the hosts have a good reason to need more time.
    mutating func endObservation() {
        if canElect, let waiver = reasonToExtendObservation() {
            waive(waiver)
            return schedule(.endObservation, after: plan.lease)
        }
        isOver = true
        if waive(.lateLoss, if: !canElect) { return }
        waive(.lostCluster, if: !histories.indices.allSatisfy { canElect(in: $0) })
        movedHostsAreWrittenDown()
        leadershipIsStable()
        if !hostsAgree { violate(.leadershipIsStable, "all hosts agreed, and no longer do") }
        removedHostsLeave()
        let wasIdle = !hasSeveralClusters && timeline.settledSlots == [history.highestSlot]
        if !waive(.notIdle, if: !wasIdle || plan.profile == .far) {
            idleIsCheap(for: now - timeline.settledAt)
        }
        beginRecoveryTrial()
    }

    private mutating func reasonToExtendObservation() -> Waiver? {
        if !hostsAgree, timeline.extendObservation(for: histories.map(\.highestSlot)) {
            return .newDecree
        }
        guard now < timeline.settledAt + settlingTimeout else { return nil }
        // New addresses are written after some seconds, and a removed host asks ever less often.
        if !areAddressesInDecree { return .newAddress }
        if lingeringHost != nil { return .removal }
        guard !hostsAgree else { return nil }
        // A leader that sometimes loses its lease makes the lease longer after a while.
        if plan.profile == .far { return .longerLease }
        return hasSeveralClusters && now < timeline.settledAt + Self.givingWayDelay
            ? .givingWay : nil
    }
}
