// SPDX-License-Identifier: Apache-2.0

import Election
import JobHost
import JobRules
import Paxos

// The fault `ripple` disturbs the leader for less than the outage that `electctl timing` promises to
// tolerate. The job must keep running through each such disturbance.

extension World {
    private enum TolerableFault: CaseIterable {
        case networkOutage, stalledHost, daemonCrash, silentSystemd, lostCarrier,
            supportingProcessCrash
    }

    /// How long a host needs to settle, after its start or after a disturbance.
    private static let settlingTime = TimeSpan.seconds(5)
    /// After a stall, the checker must run its command before it has a new result.
    private static let checkDuration = TimeSpan.milliseconds(100)

    /// The shortest time between two tolerable faults, so that they do not add up.
    var tolerableFaultInterval: TimeSpan { min(plan.lease * 6, plan.lease + Self.settlingTime) }

    /// The longest outage that the job survives according to `electctl timing`.
    func toleratedOutage(roundTrip: TimeSpan) -> TimeSpan {
        JobMargin(lease: plan.lease, heartbeat: plan.heartbeat, roundTrip: roundTrip).silence
    }

    /// Disturbs the leader, provided that its job is up and the world has had time to settle.
    mutating func injectTolerableFault() {
        guard let host = leader, isJobUp(host), let process = hosts[host].process,
            now.elapsed > Self.settlingTime
        else { return }
        jobHistory.protectedHost = host
        let longest = toleratedOutage(roundTrip: plan.longestRoundTrip).onFastestClock
        // Half of the disturbances are as long as they may be, because mistakes show at the limit.
        let duration = faultPRNG.flipCoin() ? longest : faultPRNG.pick(longest / 2...longest)
        switch faultPRNG.pick(from: TolerableFault.allCases) {
        case .networkOutage: cut(NetworkPath.between(host, and: hosts.indices), for: duration)
        case .stalledHost: stallHost(host, process, for: duration)
        case .daemonCrash:
            // The next daemon needs the rest of the time for its disk and its sessions.
            crash(host, losingPower: false)
            schedule(.startDaemon(host: host), after: min(duration / 4, Self.processRestartDelay))
        case .silentSystemd where jobSetup.usesUnits: stall(.systemd, on: host, for: duration)
        case .lostCarrier: loseCarrier(on: host, process, for: duration)
        // This also takes the place of a stall of systemd if the job has no units.
        case .supportingProcessCrash, .silentSystemd: killSupportingProcess(on: host)
        }
    }

    /// Stalls the daemon and all processes of the job at once, as in a stalled virtual machine.
    private mutating func stallHost(_ host: Int, _ daemon: DaemonProcess, for duration: TimeSpan) {
        daemon.isFrozen = true
        schedule(.resumeDaemon(host: host, run: daemon.run), after: duration)
        for process in jobSetup.processes where process != .daemon {
            let absence = process == .checker ? duration + Self.checkDuration : duration
            stall(process, on: host, for: absence)
        }
    }

    /// The interface of the virtual IP loses its carrier, for no longer than the daemon tolerates.
    private mutating func loseCarrier(on host: Int, _ daemon: DaemonProcess, for duration: TimeSpan)
    {
        daemon.job.control.readiness.record(
            Readiness.addressName,
            failure: "no carrier",
            for: min(duration, Readiness.carrierLimit.onFastestClock),
            from: JobConnection.builtIn,
            at: localTime(on: host)
        )
        wake(.daemon, on: host)
    }

    private mutating func killSupportingProcess(on host: Int) {
        let candidates = jobSetup.processes.filter {
            [.electdSwitch, .guardian, .checker].contains($0)
        }
        guard !candidates.isEmpty else { return }
        kill(faultPRNG.pick(from: candidates), on: host, for: Self.processRestartDelay)
    }
}
