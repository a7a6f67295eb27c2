// SPDX-License-Identifier: Apache-2.0

import JobTypes
import Paxos

/// Finds out whether this host is a sick leader: one that keeps renewing its lease so late that the
/// job is stopped, but perhaps never so late that the voters elect another host.
///
///     renewed ── the job's time is up ──▶ missing ── renewed, or another host leads ──▶ a miss
///
/// A miss is counted only when it is over, because a voter may turn out to have restarted. The
/// result is a hint for the `LeaderPolicy`, and no grant depends on it.
struct MissedRenewals: Hashable, Sendable {
    /// The newest renewal: when it was requested, when it arrived, and the end of the lease.
    private var sentAt = Instant.zero
    private(set) var arrivedAt = Instant.zero
    private var validUntil = Instant.zero
    /// When the job is stopped unless another renewal arrives.
    private(set) var dueAt = Instant.never
    private var isMissing = false
    /// When the last misses ended, oldest first. Four are kept, because the last may be excused.
    private(set) var times: [Instant] = []
    /// Until when a hand-over costs little, because the job has just been stopped anyway.
    private var handsOverUntil = Instant.zero

    /// Three misses within this time make the host suspect, for the same time. Two are not enough,
    /// because harmless gaps come in pairs, as when a snapshot is created and later deleted.
    private static var memory: TimeSpan { .seconds(600) }

    func isSuspect(at now: Instant) -> Bool {
        zip(times, times.dropFirst(2)).contains { first, third in
            third - first <= Self.memory && now - third < Self.memory
        }
    }

    func shouldGiveWay(at now: Instant) -> Bool { now < handsOverUntil && isSuspect(at: now) }

    func isRenewal(sentAt: Instant, validUntil: Instant) -> Bool {
        sentAt != self.sentAt || validUntil != self.validUntil
    }

    mutating func renewed(
        sentAt: Instant,
        validUntil: Instant,
        _ warning: JobEnd.Warning,
        _ settings: Settings,
        at now: Instant
    ) {
        // Allow only the time in which a successor can confirm the newest decree.
        if isMissing { handsOverUntil = now + settings.commandTimeout + (now - sentAt) * 2 }
        endMiss(at: now)
        self.sentAt = sentAt
        self.validUntil = validUntil
        arrivedAt = now
        dueAt = JobEnd(writtenAt: now, validUntil: validUntil, warning).stopAt
    }

    /// Called once `dueAt` has passed. After a stall, a backlog of old acks may renew the lease for
    /// a moment each. They were requested well before the last miss ended, and belong to that one.
    /// After a second miss they do count, because late packets would keep restarting the job.
    mutating func overdue(isOwnFault: Bool, _ settings: Settings) {
        let isBacklog = times.last.map { sentAt + settings.heartbeat < $0 } ?? false
        let isThird = times.count { arrivedAt - $0 < Self.memory } == 2
        isMissing = isOwnFault && (!isBacklog || isThird)
        expectNoRenewal()
    }

    mutating func expectNoRenewal() { dueAt = .never }

    mutating func otherHostLeads(at now: Instant) {
        endMiss(at: now)
        stopGivingWay()
    }

    /// Excuses a miss that is under way or has just ended.
    mutating func voterRestarted(_ settings: Settings, at now: Instant) {
        if let last = times.last, now - last < settings.lease {
            times.removeLast()
            stopGivingWay()
        }
        isMissing = false
        expectNoRenewal()
    }

    mutating func keepGivingWay(_ settings: Settings, at now: Instant) {
        handsOverUntil = now + settings.livenessWindow
    }

    mutating func stopGivingWay() { handsOverUntil = .zero }

    private mutating func endMiss(at now: Instant) {
        if isMissing { times = times.suffix(3) + [now] }
        isMissing = false
    }
}

extension Replica {
    /// Whether this host has recently missed three renewals of its lease as the leader.
    package func isSuspect(at now: Instant) -> Bool { job.misses.isSuspect(at: now) }

    package var lastMissedRenewal: Instant? { job.misses.times.last }

    /// Whether this leader is suspect and has just missed a renewal, so that it should hand over.
    func shouldGiveWay(at now: Instant) -> Bool { job.misses.shouldGiveWay(at: now) }

    mutating func stopGivingWay() { job.misses.stopGivingWay() }

    /// Called when a voter has restarted, which may explain a late renewal.
    mutating func excuseMiss(at now: Instant) { job.misses.voterRestarted(settings, at: now) }

    /// Notices that the renewal is overdue. This host is blamed only if the other voters that
    /// answered before form a quorum, because otherwise one sick follower would explain the miss too.
    mutating func checkForMiss(at now: Instant) {
        guard job.misses.dueAt <= now else { return }
        let since = job.misses.arrivedAt - usualLease
        let isOwnFault = renewingVoters.isMet { voter in
            guard voter != me, let granted = leader.renewal.lastGranted(by: voter) else {
                return false
            }
            return granted >= since && peer(voter)?.liveness.hasStopped == false
        }
        job.misses.overdue(isOwnFault: isOwnFault, settings)
    }

    mutating func trackRenewals(in answer: Answer, at now: Instant) {
        if answer.standing == .follower { job.misses.otherHostLeads(at: now) }
        guard answer.standing == .leader else { return job.misses.expectNoRenewal() }
        guard job.misses.isRenewal(sentAt: renewedAt, validUntil: answer.validUntil) else { return }
        let warning = JobEnd.Warning(stopGuard: job.report.local.stopGuard)
        job.misses.renewed(
            sentAt: renewedAt,
            validUntil: answer.validUntil,
            warning,
            settings,
            at: now
        )
        if shouldGiveWay(at: now) { giveWay(at: now) }
    }

    /// Whether a better successor may be about to answer. A miss ends with the first acks that form a
    /// majority, and the fastest voter need not be the best one.
    func awaitsAcksAfterMiss(by decided: Decree, at now: Instant) -> Bool {
        guard let last = job.misses.times.last, now - last < settings.heartbeat else {
            return false
        }
        return Succession.successors(of: decided).contains {
            peer($0)?.liveness.isReporting(within: settings.freshnessWindow, at: now) == false
        }
    }
}
