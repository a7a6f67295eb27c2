// SPDX-License-Identifier: Apache-2.0

import Election
import Paxos

/// A liveness probe that keeps stopping the job. The job's program starts on every host, but does
/// not work on the broken ones. There, the probe ends it a while after each start, and the job must
/// reach a healthy host nevertheless.
struct LivenessProbe {
    /// How the probe ends the job.
    enum Action: CaseIterable {
        /// SIGTERM, which electd cannot tell from a deployment.
        case terminate
        case kill
        /// The whole host crashes and reboots, so that an election chooses the successor.
        case crashHost
    }

    /// What else happens to a broken host once it has handed over.
    enum Remedy: CaseIterable { case nothing, daemonRestart, reboot }

    let brokenHosts: [Int]
    /// How long the program runs on a broken host.
    let delay: TimeSpan
    let remedy: Remedy
    var action = Action.terminate
}

// The trial at the end of a world with `JobFeature.livenessProbe`.
extension World {
    /// With more broken hosts, slow probes that send SIGTERM can outlast the count of `PlannedStops`.
    private static let brokenHostsMax = 2
    /// Two stops count as planned (`PlannedStops`). A broken host then gets one turn because the
    /// job has run there before (`TrackRecord`), and another by the `FailureQueue`.
    private static let stopsPerBrokenHost = 4
    /// A little more than the longest `Backoff.recovery`, during which a repaired host still counts
    /// as unready.
    private static let timeToRegainReadiness = TimeSpan.seconds(70)
    /// The time that the job gets to move after each stop.
    private static let timeToMove = TimeSpan.minutes(1)
    /// The delay before the remedy, and again before the daemon returns. Any short time would do.
    private static let remedyDelay = TimeSpan.seconds(1)
    /// In one of this many trials, the priorities also pull the job back to a broken host.
    private static let probePreemptionOdds = 3
    /// The cluster's `preempt-after` in those trials, which is shorter than most runs of the program.
    private static let probePreemptAfter = TimeSpan.seconds(10)
    /// From a probe that fails at once to one that is slow enough for the host to look healthy.
    private static let probeDelays: ClosedRange<TimeSpan> =
        TimeSpan.seconds(1)...TimeSpan.minutes(5)

    /// Repairs all hosts, lets the probe fail on some of them, and moves the job to one of those.
    /// The trial is waived unless at least two hosts can lead.
    mutating func playLivenessProbeTrial() {
        guard violation == nil else { return }
        jobHistory.progress.isWatched = false
        jobHistory.protectedHost = nil
        repairAllHosts()
        var prng = PRNG(seed: plan.seed, stream: .trial)
        let candidates = possibleLeaders.map(\.index).shuffled(using: &prng)
        if waive(.noProbe, if: !canElect || candidates.count < 2) { return }
        // The first candidate stays healthy.
        let actions = LivenessProbe.Action.allCases.filter { $0 != .crashHost || hasSpareVoter }
        let action = prng.pick(from: actions)
        let brokenCount = action == .terminate ? Self.brokenHostsMax : candidates.count
        let probe = LivenessProbe(
            brokenHosts: Array(candidates.dropFirst().prefix(brokenCount)),
            delay: prng.pick(Self.probeDelays),
            remedy: prng.pick(from: LivenessProbe.Remedy.allCases),
            action: action
        )
        if prng.one(in: Self.probePreemptionOdds) {
            submit(
                .settings([.preemptAfter: SettingValue.duration(Self.probePreemptAfter)]),
                to: leader
            )
        }
        moveJob(toPreferred: probe.brokenHosts)
        jobEscapesProbe(probe)
    }

    private var hasSpareVoter: Bool {
        history.newest.map { $0.quorum.voters.count > $0.quorum.needed } ?? false
    }

    /// Heals all network paths and hosts, and waits until the hosts count as ready again.
    mutating func repairAllHosts() {
        cuts.removeAll()
        for host in hosts.indices {
            hosts[host].staysDown = false
            hosts[host].jobRuntime.defect = nil
            endJobFaults(on: host)
            startDaemon(on: host)
        }
        advance(by: electionBound + Self.timeToRegainReadiness)
    }

    /// Sets up the worst case: the job is on a broken host, and all healthy ones have the lowest
    /// priority that still lets them lead.
    mutating func moveJob(toPreferred brokenHosts: [Int]) {
        for host in possibleLeaders where !brokenHosts.contains(host.index) {
            submit(.set(name: host.node.name, MemberChange(priority: 1)), to: leader)
        }
        submit(.transfer(to: brokenHosts.first.map { hosts[$0].node.name }), to: leader)
        advance(by: plan.lease + jobSetup.holdLimit)
    }

    /// A job that a probe keeps stopping reaches a healthy host. Returns how many stops that took.
    @discardableResult
    mutating func jobEscapesProbe(_ probe: LivenessProbe) -> Int {
        for host in probe.brokenHosts {
            log(
                .defect,
                on: host,
                "IS PROBED after \(probe.delay): \(probe.action); remedy: \(probe.remedy)"
            )
        }
        let healthyHosts = hosts.indices.filter { !probe.brokenHosts.contains($0) }
        let allowedStops = probe.brokenHosts.count * Self.stopsPerBrokenHost
        let reboot: TimeSpan = probe.action == .crashHost ? electionBound * 2 : .zero
        let longestTurn: TimeSpan = probe.delay + Self.timeToMove + reboot
        let deadline = now + longestTurn * (allowedStops + 1)
        let earlierStarts = startedJobs.count
        var stops = 0
        while stops <= allowedStops, now < deadline {
            // A failback may take the job from a healthy host again before a reboot has ended.
            let hasVisited =
                probe.action == .crashHost
                && startedJobs[earlierStarts...].contains { healthyHosts.contains($0.host) }
            if violation != nil || hasVisited || healthyHosts.contains(where: isJobUp) {
                return stops
            }
            if let start = startedJobs.last, isJobUp(start.host), now >= start.moment + probe.delay
            {
                fire(probe, on: start.host)
                stops += 1
            } else {
                advance(by: Self.jobPollInterval)
            }
        }
        violate(.jobEscapesProbe, "the job has reached no healthy host after \(stops) stops")
        return stops
    }

    /// Stops the program as the probe does, and applies the remedy if the host no longer leads.
    private mutating func fire(_ probe: LivenessProbe, on host: Int) {
        switch probe.action {
        case .terminate: terminateProgram(on: host)
        case .kill: kill(.program, on: host, for: Self.remedyDelay)
        case .crashHost:
            // The reboot outlasts the election, and the host is back before the next one.
            crash(host, losingPower: true)
            advance(by: electionBound)
            startDaemon(on: host)
            advance(by: electionBound)
            return
        }
        advance(by: Self.remedyDelay)
        guard probe.remedy != .nothing, !leads(host) else { return }
        crash(host, losingPower: probe.remedy == .reboot)
        schedule(.startDaemon(host: host), after: Self.remedyDelay)
    }
}
