// SPDX-License-Identifier: Apache-2.0

import Election
import Paxos

// The faults that come at random times. Each one schedules the next of its kind.

extension World {
    /// Draws when a fault of this kind comes next. The most destructive kinds are the rarest, so
    /// that the cluster can recover in between; the exact ranges are merely plausible choices.
    mutating func scheduleNext(_ fault: Fault) {
        let interval: ClosedRange<TimeSpan> =
            switch fault {
            case .readiness: plan.lease / 20...plan.lease * 4
            case .turnover, .upkeep: plan.lease / 4...plan.lease * 6
            case .ripple: tolerableFaultInterval...tolerableFaultInterval * 2
            case .blackout: plan.lease * 4...plan.lease * 32
            case .wipe, .recovery: plan.lease * 6...plan.lease * 40
            // The short intervals let this fault strike during the first election too.
            case .initAgain: plan.lease / 50...plan.lease * 40
            default: plan.lease / 2...plan.lease * 12
            }
        schedule(.fault(fault), after: faultPRNG.pickLogUniform(interval))
    }

    /// Schedules the next fault of this kind, and lets this one strike unless it is filtered out. It gets
    /// a PRNG of its own, so that it makes the same choices even if other faults are left out.
    mutating func injectTimed(_ fault: Fault) {
        let injected = faultFilter.next(fault)
        faultPRNG = PRNG(seed: plan.seed, for: injected)
        scheduleNext(fault)
        guard tryInject(injected, on: nil, fault.summary) else { return }
        let host = drawVictim()
        switch fault {
        case .cut: cutRandomPaths()
        case .crash: crashAndRestart(host, losingPower: false)
        case .power: crashAndRestart(host, losingPower: true)
        case .blackout: crashAndRestartAllHosts()
        case .freeze: if hosts[host].process?.isStarted == true { freezeDaemon(on: host) }
        case .drift: changeClockRate(of: host)
        case .rot: rotRecord(on: host)
        case .wipe: wipeDisk(of: host)
        case .initAgain: wipeDiskAndRunInit(on: faultPRNG.below(plan.founderCount))
        case .clone: cloneDisk(of: host)
        case .rollback: saveOrRestoreImage(of: host)
        case .move: changeAddress(of: host)
        case .recovery: recoverSurvivor(host)
        case .upgrade: upgrade(host)
        case .readiness: toggleReadiness(of: host)
        case .transfer: submit(.transfer(to: faultPRNG.flipCoin() ? drawName() : nil))
        case .stop: stopOrRestartDaemon(on: host)
        case .membership: submitRandomRequest()
        case .turnover: turnOverHost(host)
        case .upkeep: submitMaintenanceCommand()
        case .helper, .unit, .systemd, .fullRun, .check: injectJobFault(fault, on: host)
        case .ripple: injectTolerableFault()
        case .control: submitSuspensionCommand()
        default: broken("\(fault) is not a timed fault")
        }
    }

    private mutating func injectJobFault(_ fault: Fault, on host: Int) {
        let duration = faultPRNG.pickLogUniform(Self.shortestJobFault...Self.longestJobFault)
        switch fault {
        case .helper: disturbJobProcess(on: host, for: duration)
        case .systemd: hangSystemd(on: host, for: duration)
        case .fullRun: fillRunDirectory(on: host, for: duration)
        case .unit: disturbUnits(on: host)
        case .check: toggleCheck(on: host)
        default: broken("\(fault) is not a fault of the job")
        }
    }

    /// Returns a random host. In half of the cases it prefers the leader, whose faults matter most.
    mutating func drawVictim() -> Int {
        let anyHost = faultPRNG.below(plan.hostCount)
        return faultPRNG.flipCoin() ? leader ?? anyHost : anyHost
    }

    /// Returns the name of any host, which need not be a member.
    mutating func drawName() -> String { hosts[faultPRNG.below(plan.hostCount)].node.name }
}
