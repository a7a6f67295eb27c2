// SPDX-License-Identifier: Apache-2.0

import Election
import JobHost
import JobRules
import Paxos

extension World {
    mutating func planFault(_ fault: Fault) {
        let often: ClosedRange<Int64> =
            switch fault {
            case .readiness: plan.lease / 20...plan.lease * 4
            case .turnover, .upkeep: plan.lease / 4...plan.lease * 6
            case .ripple: tolerableFaultInterval...tolerableFaultInterval * 2
            case .blackout: plan.lease * 4...plan.lease * 32
            case .wipe, .recovery: plan.lease * 6...plan.lease * 40
            default: plan.lease / 2...plan.lease * 12
            }
        queue.plan(.fault(fault), at: now + faultDice.pickLog(often))
    }

    mutating func strike(_ fault: Fault) {
        let injected = faultFilter.next(fault)
        faultDice = Dice(injected, of: plan.seed)
        planFault(fault)
        guard strikes(injected, fault.summary) else { return }
        let host = victim()
        switch fault {
        case .cut: cut()
        case .crash: fall(host, power: false)
        case .power: fall(host, power: true)
        case .pause: if hosts[host].process?.isStarted ?? false { pause(host) }
        case .drift: drift(host)
        case .blackout:
            let power = plan.has(.power) && faultDice.one(in: 2)
            for host in hosts.indices { fall(host, power: power) }
        case .rot: rot(host)
        case .wipe: wipe(host)
        case .clone: clone(host)
        case .rollback: rollBack(host)
        case .move: move(host)
        case .recovery: recover(host)
        case .upgrade: upgrade(host)
        case .readiness: toggleReadiness(host)
        case .transfer:
            order(.transfer(to: faultDice.one(in: 2) ? anyName() : nil))
        case .stop:
            switch faultDice.below(8) {
            case 0, 1, 2: stop(host)
            case 3, 4, 5: restart(host)
            default: rollOut()
            }
        case .membership: operate()
        case .turnover: turnOver(host)
        case .upkeep: maintain()
        case .helper, .unit, .systemd, .fullRun, .check: strikeJob(fault, on: host)
        case .ripple: injectTolerableFault()
        case .control: switchOffOrPause()
        default: break
        }
    }

    /// Any host, but in half of the cases the leader, because its faults matter most.
    mutating func victim() -> Int {
        let any = faultDice.below(plan.hosts)
        let isAimed = faultDice.one(in: 2)
        return isAimed ? hosts.indices.first { leads($0) } ?? any : any
    }
}
