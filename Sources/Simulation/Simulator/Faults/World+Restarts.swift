// SPDX-License-Identifier: Apache-2.0

import Election
import JobHost
import JobRules
import Paxos

// The fault `stop`: an operator stops or restarts one daemon, or restarts them all.

extension World {
    private enum StopKind { case stop, restart, rollingRestart }

    mutating func stopOrRestartDaemon(on host: Int) {
        let kind: StopKind = faultPRNG.pick(weighted: [.stop: 3, .restart: 3, .rollingRestart: 2])
        switch kind {
        case .stop: stopDaemon(on: host)
        case .restart: restartDaemon(on: host)
        case .rollingRestart: restartAllDaemons()
        }
    }

    /// Sends SIGTERM, upon which a leader ends its job and hands over. A daemon that is unresponsive or
    /// already stopping is left alone.
    mutating func stopDaemon(on host: Int) {
        guard let process = hosts[host].process, process.isResponsive, !process.isStopping else {
            return
        }
        process.isStopping = true
        log(.stopSignal, on: host, "is asked to stop")
        guard plan.hasJobs else { return step(host, .asked(.stop)) }
        process.job.control.stop()
        stepJobControl(on: host)
    }

    /// Restarts the daemon as for an upgrade. A leader first asks for a longer lease, and keeps leading.
    private mutating func restartDaemon(on host: Int) {
        guard let process = hosts[host].process, process.isResponsive, !process.isStopping,
            !process.isRestarting
        else { return }
        process.isRestarting = true
        log(.restartSignal, on: host, "is asked to restart")
        step(host, .asked(.restart(grace: plan.restartGrace)))
    }

    /// Ends a daemon that was asked to restart, as soon as its replica allows that.
    mutating func exitIfReadyToRestart(_ host: Int) {
        guard let process = hosts[host].process, process.isRestarting,
            process.replica.mayRestart(at: localTime(on: host))
        else { return }
        crashAndRestart(host, losingPower: false)
    }

    /// Restarts all daemons within a short time, and then cuts the leader off. The others must still
    /// honour its longer lease, although they have all restarted since they granted it. Random faults
    /// almost never give this sequence:
    ///
    ///     leader   asks for the grace ──✕ start ── leads by its page ──── cut off ─────────▶
    ///     others   ── grant it ──────✕ start ── the usual lease ──── elect? not yet ───────▶
    private mutating func restartAllDaemons() {
        guard let leader else { return }
        let grace = plan.restartGrace
        let followers = otherHosts(than: leader)
        restartDaemon(on: leader)
        // Each follower is back before the grace ends.
        for host in followers {
            let delay = faultPRNG.pick(.zero...grace / 2)
            let downtime = faultPRNG.pickLogUniform(Self.shortestDowntime...grace / 2)
            schedule(.killDaemon(host: host, downtime: downtime), after: delay)
        }
        // The cut begins within the grace, and may outlast it.
        let duration = faultPRNG.pickLogUniform(plan.lease...grace * 2)
        let delay = faultPRNG.pick(grace / 8...grace * 3 / 4)
        let paths = NetworkPath.between(leader, and: followers)
        schedule(.cut(paths, duration: duration), after: delay)
    }
}
