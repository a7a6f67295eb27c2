// SPDX-License-Identifier: Apache-2.0

import ElectTypes
import Election
import JobHost
import JobRules
import Paxos

extension World {
    /// The shortest time between two tolerable faults, so that they do not add up.
    var tolerableFaultInterval: Moment { min(plan.lease * 6, plan.lease + 5 * Self.second) }

    /// One disturbance that must end no job.
    mutating func injectTolerableFault() {
        guard let host = leader, isJobUp(host), let process = hosts[host].process,
            now > 5 * Self.second
        else { return }
        jobWatch.protected = host
        let trip = Span(nanoseconds: plan.delay.upperBound * 2)
        // The silence is measured on the host's clock, which may gain a tenth.
        let silence = self.silence(roundTrip: trip).nanoseconds * 9 / 10
        let time = faultDice.one(in: 2) ? silence : faultDice.pick(silence / 2...silence)
        switch faultDice.below(6) {
        case 0: cut(hosts.indices.flatMap { [host * 256 + $0, $0 * 256 + host] }, for: time)
        case 1:
            process.isPaused = true
            queue.plan(.wake(host: host, run: process.run), at: now + time)
            for part in setup.parts where part != .daemon {
                // The checker must run a command before it has news.
                stall(part, on: host, for: part == .checker ? time + Self.second / 10 : time)
            }
        case 2:
            // The next run needs the rest of the silence for its disk and its sessions.
            crash(host, power: false)
            queue.plan(.boot(host: host), at: now + min(time / 4, Self.second / 5))
        case 3 where setup.usesUnits: stall(.systemd, on: host, for: time)
        case 4:
            let loss = min(Span(nanoseconds: time), Readiness.carrierLimit * 9 / 10)
            process.job.control.readiness
                .record(
                    Readiness.addressName,
                    failure: "no carrier",
                    for: loss,
                    from: 0,
                    at: local(host)
                )
            schedule(.daemon, on: host)
        default:
            let parts = setup.parts.filter { [.electdSwitch, .guardian, .checker].contains($0) }
            if let part = faultDice.choose(parts) { end(part, on: host, for: Self.second / 5) }
        }
    }

    /// The silence that `electctl timing` promises.
    func silence(roundTrip: Span = .zero) -> Span {
        let lease = plan.settings.lease
        let heartbeat = plan.settings.heartbeat
        return JobMargin(lease: lease, heartbeat: heartbeat, roundTrip: roundTrip).silence
    }
}
