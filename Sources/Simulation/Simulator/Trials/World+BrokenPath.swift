// SPDX-License-Identifier: Apache-2.0

import Election
import JobRules
import Paxos

// The trial at the end of a world of the profile `jobs`. Random cuts heal before any progress is
// demanded. Here the path between the leader and its only standby stays broken, and then the job fails
// on the leader.

extension World {
    /// A crash loop needs a while to count as an idle job, and units must stop and start.
    private static let timeToNoticeAndMove = Span.seconds(20)

    mutating func playBrokenPathTrial() {
        guard violation == nil, let leader, let standby = standbyForBrokenPath(from: leader) else {
            return
        }
        jobHistory.progress.isWatched = false
        for host in otherHosts(than: leader) where host != standby {
            submit(.drain(name: hosts[host].node.name), force: true, to: leader)
        }
        advance(by: plan.lease)
        guard leads(leader), isJobUp(leader) else { return }
        setPath(between: leader, and: standby, isBroken: true)
        // The job may fail before or after the standby is marked as down.
        advance(by: faultPRNG.pick(.zero...plan.settings.downAfter * 2))
        breakJob(on: leader)
        jobCrossesBrokenPath(to: standby)
    }

    /// Returns nil unless a failed job would move at once without the cut, and leave nothing running.
    private func standbyForBrokenPath(from leader: Int) -> Int? {
        let hasSecondService = jobSetup.has(.sidecar) || jobSetup.hasPromotion
        let candidates = healthyCandidates.map(\.index).filter { !runsOlderRelease($0) }
        guard jobSetup.movesFailingJob, !hasSecondService, !plan.hasOnlyTolerableFaults,
            candidates.contains(leader), let quorum = history.newest?.quorum,
            hosts.count(where: { !$0.staysDown && quorum.contains($0.node) }) > quorum.needed
        else { return nil }
        // A standby does not offer to run the job while a check fails, even if it fails everywhere.
        return candidates.first { $0 != leader && !hosts[$0].jobRuntime.isSecondCheckFailing }
    }

    /// Breaks or heals both directions between two hosts, even after the random faults have ended.
    mutating func setPath(between host: Int, and peer: Int, isBroken: Bool) {
        let text = "THE PATH TO \(hosts[peer].node) \(isBroken ? "BREAKS" : "WORKS")"
        log(isBroken ? .pathBreaks : .pathWorks, on: host, text)
        for path in NetworkPath.between(host, and: [peer]) { cuts.set(path, isCut: isBroken) }
    }

    /// A job that fails on the leader reaches a standby that only the other voters hear.
    mutating func jobCrossesBrokenPath(to standby: Int) {
        let settings = history.newest?.state.settings ?? plan.settings
        let timeToHandOver: Span = settings.downAfter + settings.lease * 6
        let limit: Span = jobSetup.moveAfter + Self.timeToNoticeAndMove + timeToHandOver
        let deadline = now + limit.onSlowestClock
        while now < deadline {
            if violation != nil || (leads(standby) && isJobUp(standby)) { return }
            advance(by: Self.jobPollInterval)
        }
        violate(.jobCrossesBrokenPath, "the job has been down for \(limit); \(hostSummary)")
    }
}
