// SPDX-License-Identifier: Apache-2.0

import ElectTypes
import Election
import Paxos

/// The leader's job on one host. It holds the leadership, as units and `electctl run` do.
///
///     the page says leader ──▶ runs ── a hand-over waits ─────────▶ ends in its time to stop
///                                └──── not renewed, or withdrawn ─▶ lives until SIGKILL
struct Service {
    /// By the last page that showed its lease.
    var end = JobEnd(writtenAt: .zero, validUntil: .zero)
    var renewedAt = Instant.zero
    /// The decree under which it was started; nil if it has ended.
    var decree: Decree?
    /// When it will have ended; nil until it is asked to stop.
    var goneAt: Instant?
    var lastEpoch: UInt64?
}

extension World {
    func runsJob(_ host: Int) -> Bool {
        let job = hosts[host].service
        return job.decree != nil
            && local(host) < job.goneAt ?? job.end.killAt
    }

    /// Called before a page is published. As in the daemon, a renewal writes the page even if its
    /// contents stay the same.
    mutating func jobReads(_ page: Page, on host: Int) {
        guard plan.hasJobs, let process = hosts[host].process else { return }
        let job = hosts[host].service
        if let decree = job.decree, job.goneAt == nil {
            let killAt = job.end.killAt
            if page.standing != .leader || page.decree?.epoch != decree.epoch
                || local(host) >= job.end.stopAt
            {
                stopJob(host, by: killAt)
            } else if process.handsOver {
                stopJob(host, by: local(host) + (job.end.killAt - job.end.stopAt))
            }
        }
        guard page.standing == .leader else { return }
        if page != hosts[host].page || process.renewedAt > job.renewedAt {
            hosts[host].service.renewedAt = process.renewedAt
            hosts[host].service.end = JobEnd(writtenAt: local(host), validUntil: page.validUntil)
        }
        if job.decree == nil { queue.plan(.job(host: host), at: now) }
    }

    private mutating func stopJob(_ host: Int, by end: Instant) {
        trace.note(now, host, 60, 0, "the job is asked to stop")
        hosts[host].service.goneAt = min(end, hosts[host].service.end.killAt)
        queue.plan(.job(host: host), at: now)
    }

    /// Ends or starts the job, and tells the replica whether it is held.
    mutating func tendJob(_ host: Int) {
        guard plan.hasJobs else { return }
        if !runsJob(host) {
            (hosts[host].service.decree, hosts[host].service.goneAt) = (nil, nil)
        } else if let goneAt = hosts[host].service.goneAt {
            queue.plan(.job(host: host), at: max(now + 1, hosts[host].clock.moment(of: goneAt)))
        }
        guard let process = hosts[host].process, process.isStarted, !process.isPaused else {
            return
        }
        if !runsJob(host), leads(host), !process.handsOver,
            process.answer(at: local(host)).standing == .leader,
            local(host) < hosts[host].service.end.stopAt
        {
            startJob(host)
        }
        if process.isHeld != runsJob(host) {
            process.isHeld.toggle()
            if process.isStopDeferred { queue.plan(.job(host: host), at: now) }
            step(host, .asked(.held(process.isHeld)))
        } else if process.isStopDeferred, !process.isHeld {
            process.isStopDeferred = false
            step(host, .asked(.stop))
        }
    }

    private mutating func startJob(_ host: Int) {
        guard let decree = hosts[host].page.decree else { return }
        trace.note(now, host, 61, decree.epoch, "the job starts under epoch \(decree.epoch)")
        if hosts[host].service.lastEpoch == decree.epoch { jobsEnded += 1 }
        (hosts[host].service.decree, hosts[host].service.lastEpoch) = (decree, decree.epoch)
        jobsNeverOverlap(host)
    }

    mutating func jobsNeverOverlap(_ host: Int) {
        guard let own = hosts[host].service.decree else { return }
        for other in hosts.indices where other != host && runsJob(other) {
            guard let theirs = hosts[other].service.decree, theirs.cluster == own.cluster,
                !hosts[other].countsByDrift
            else { continue }
            violate(
                "jobsNeverOverlap",
                "\(hosts[host].node) starts the job under epoch \(own.epoch) while "
                    + "\(hosts[other].node) runs it under \(theirs.epoch)"
            )
        }
    }
}
