// SPDX-License-Identifier: Apache-2.0

import Election
import Paxos

/// A program starts on every host, but does not work on some. There, a probe sends it SIGTERM a while
/// after each start, which electd cannot tell from a deployment.
struct LivenessProbe {
    /// What else happens to a broken host once it has handed over.
    enum Remedy: CaseIterable { case nothing, daemonRestart, reboot }

    let brokenHosts: [Int]
    /// How long the program runs on a broken host.
    let delay: Moment
    let remedy: Remedy
}

extension World {
    /// The end of a world with `JobFeature.livenessProbe`.
    mutating func playLivenessProbe() {
        guard violation == nil else { return }
        jobWatch.progress.isWatched = false
        jobWatch.protected = nil
        repairAllHosts()
        var dice = Dice(seed: plan.seed, 25)
        let candidates = possibleLeaders.map(\.index).shuffled(using: &dice)
        if waive(.noProbe, if: !isElectable || candidates.count < 2) { return }
        // With more than two broken hosts, a round can outlast `Rotation.memory`, and never end.
        let probe = LivenessProbe(
            brokenHosts: Array(candidates.dropFirst().prefix(2)),
            delay: dice.pick(Moment.seconds(1)...Moment.seconds(300)),
            remedy: dice.choose(LivenessProbe.Remedy.allCases) ?? .nothing
        )
        if dice.one(in: 3) { order(.settings([.preemptAfter: 10_000]), on: leader) }
        moveJob(toPreferred: probe.brokenHosts)
        jobEscapesProbe(probe)
    }

    private mutating func repairAllHosts() {
        mendAllPaths()
        for host in hosts.indices {
            hosts[host].staysDown = false
            hosts[host].machine.defect = nil
            endJobFaults(on: host)
            boot(host)
        }
        // The longest recovery delay is a minute.
        _ = pass(bound + .seconds(70))
    }

    /// Sets up the worst case, in which the priorities never lead to a healthy host.
    mutating func moveJob(toPreferred broken: [Int]) {
        for host in possibleLeaders where !broken.contains(host.index) {
            order(.set(name: host.node.name, MemberChange(priority: 1)), on: leader)
        }
        order(.transfer(to: hosts[broken[0]].node.name), on: leader)
        _ = pass(plan.lease + setup.holdLimit.nanoseconds)
    }

    mutating func fire(_ probe: LivenessProbe, on host: Int) {
        terminateProgram(on: host)
        _ = pass(.seconds(1))
        guard probe.remedy != .nothing, !leads(host) else { return }
        crash(host, power: probe.remedy == .reboot)
        queue.plan(.boot(host: host), at: now + .seconds(1))
    }

    /// A job that a probe keeps stopping reaches a healthy host. Returns after how many stops.
    @discardableResult
    mutating func jobEscapesProbe(_ probe: LivenessProbe) -> Int {
        let text = "IS PROBED after \(Span(nanoseconds: probe.delay)); remedy: \(probe.remedy)"
        for host in probe.brokenHosts { trace.record(now, host, .defect, 0, text) }
        let healthy = hosts.indices.filter { !probe.brokenHosts.contains($0) }
        // Each broken host has two planned stops, a turn as a proven host, and one in the rotation.
        let allowedStops = probe.brokenHosts.count * 4
        let deadline = now + (probe.delay + .minutes(1)) * Moment(allowedStops + 1)
        var stops = 0
        while stops <= allowedStops, now < deadline {
            if violation != nil || healthy.contains(where: isJobUp) { return stops }
            if let start = startedJobs.last, isJobUp(start.host), now >= start.time + probe.delay {
                fire(probe, on: start.host)
                stops += 1
            } else {
                _ = pass(.milliseconds(100))
            }
        }
        violate("jobEscapesProbe", "the job has reached no healthy host after \(stops) stops")
        return stops
    }
}
