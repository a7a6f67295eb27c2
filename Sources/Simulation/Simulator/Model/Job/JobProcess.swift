// SPDX-License-Identifier: Apache-2.0

import ElectTypes
import Election
import JobHost
import JobRules
import Paxos

extension World {
    mutating func schedule(_ part: Part, on host: Int, at moment: Moment? = nil) {
        guard plan.hasJobs, setup.parts.contains(part) else { return }
        let machine = hosts[host].machine
        let moment = max(moment ?? now + Self.reaction, now, machine[part].absentUntil)
        guard moment < machine[part].next ?? .max else { return }
        machine[part].next = moment
        queue.plan(.job(part, host: host), at: moment)
    }

    mutating func schedule(_ part: Part, on host: Int, by deadline: Instant) {
        if deadline != .never {
            schedule(part, on: host, at: hosts[host].clock.moment(of: deadline))
        }
    }

    mutating func wakeParts(of host: Int) {
        for part in setup.parts { schedule(part, on: host, at: now) }
    }

    mutating func turn(of part: Part, on host: Int) {
        let machine = hosts[host].machine
        guard machine[part].next == now else { return }
        machine[part].next = nil
        guard machine[part].absentUntil <= now else { return schedule(part, on: host) }
        if machine[part].isDead {
            guard mayStart(part, on: host) else {
                return schedule(part, on: host, at: now + Self.second / 5)
            }
            machine[part].isDead = false
            trace.record(now, host, .partStarts, UInt64(part.rawValue), "the \(part) starts")
        }
        switch part {
        case .daemon: stepJobControl(host)
        case .program: runProgram(host)
        case .electdSwitch: runSwitch(host)
        case .guardian: runGuard(host)
        case .checker: runChecker(host)
        case .systemd: runSystemd(host)
        case .sidecar: runSidecar(host)
        }
    }

    private func mayStart(_ part: Part, on host: Int) -> Bool {
        guard systemdAnswers(host) else { return false }
        guard part == .electdSwitch else { return true }
        // It begins by writing a file, and `After=electd.service` puts a stop of electd first.
        return hosts[host].machine.defect != .noSwitch && hosts[host].machine.fullUntil <= now
            && hosts[host].process?.isStopping != true
    }

    mutating func rest(_ part: Part, on host: Int, until deadline: Instant) {
        guard deadline <= local(host) else { return schedule(part, on: host, by: deadline) }
        violate("hostsComeToRest", "the \(part) of \(hosts[host].node) has a deadline in the past")
    }

    mutating func runSidecar(_ host: Int) {
        reportReady(JobSetup.sidecar, on: host, Self.sidecarConnection)
    }
}
