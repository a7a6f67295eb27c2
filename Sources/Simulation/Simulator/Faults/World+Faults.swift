// SPDX-License-Identifier: Apache-2.0

import Election
import JobRules
import Paxos
import JobHost

extension Fault {
    /// Whether the fault comes at random times. The others happen to a packet, a sync or a step.
    var isTimed: Bool {
        switch self {
        case .cut, .crash, .power, .pause, .drift, .blackout, .rot, .wipe, .transfer, .stop,
            .membership, .clone, .rollback, .move, .recovery, .upgrade, .readiness, .helper, .unit,
            .systemd, .fullRun, .check, .ripple, .turnover,
            .upkeep, .control:
            true
        case .loss, .duplication, .delay, .damage, .halfStep, .halfPause, .slowSync, .failedSync,
            .hangingSync, .tornWrite, .lateTimer, .hint, .replay, .overtake, .midRound, .halfAction:
            false
        }
    }
}

extension World {
    /// The least time for which a fault keeps a daemon down.
    static let shortestDowntime = Moment.milliseconds(5)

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

    /// Kills a process and restarts it later.
    mutating func fall(_ host: Int, power: Bool) {
        guard hosts[host].process != nil else { return }
        crash(host, power: power)
        let away = faultDice.pickLog(Self.shortestDowntime...plan.lease * 4)
        queue.plan(.boot(host: host), at: now + away)
    }

    mutating func stop(_ host: Int) {
        guard let process = hosts[host].process, process.isStarted, !process.isPaused,
            !process.isStopping
        else { return }
        hosts[host].process?.isStopping = true
        trace.record(now, host, .signal, 0, "is asked to stop")
        guard plan.hasJobs else { return step(host, .asked(.stop)) }
        process.job.control.stop()
        stepJobControl(host)
    }

    /// A restart as for an upgrade: the leader asks for a longer lease first.
    mutating func restart(_ host: Int) {
        guard let process = hosts[host].process, process.isStarted, !process.isPaused,
            !process.isStopping, !process.isRestarting
        else { return }
        hosts[host].process?.isRestarting = true
        trace.record(now, host, .signal, 1, "is asked to restart")
        step(host, .asked(.restart(grace: Span(nanoseconds: plan.grace))))
    }

    mutating func endForRestart(_ host: Int) {
        guard let process = hosts[host].process, process.isRestarting,
            process.replica.mayRestart(at: hosts[host].clock.now(at: now))
        else { return }
        fall(host, power: false)
    }

    private mutating func drift(_ host: Int) {
        let ppm = anyRate()
        switch faultDice.below(3) {
        case 0: run(host, ppm)
        // As systemd-timesyncd corrects a clock: the rate falls exponentially.
        case 1: slew(host, ppm)
        // As chrony corrects a clock: one rate until the offset is gone.
        default:
            run(host, ppm < 0 ? -83_333 : 83_333)
            let time = faultDice.pickLog(plan.lease / 10...plan.lease * 10)
            queue.plan(.slew(host: host, ppm: 0), at: now + time)
        }
    }

    mutating func slew(_ host: Int, _ ppm: Int64) {
        run(host, ppm)
        guard abs(ppm) > 500 else { return }
        queue.plan(.slew(host: host, ppm: ppm * 3 / 4), at: now + plan.lease)
    }

    private mutating func run(_ host: Int, _ ppm: Int64) {
        trace.record(now, host, .slew, UInt64(bitPattern: ppm), "clock runs \(ppm) ppm fast")
        hosts[host].clock.run(ppm: ppm, from: now)
        // The timers were computed for the old rate.
        wakeParts(of: host)
        if let process = hosts[host].process, process.isStarted, !process.isPaused {
            hosts[host].process?.timer = nil
            setTimer(host)
        }
    }

    /// Cuts one direction, one link, one host, or divides the cluster.
    private mutating func cut() {
        let all = Array(hosts.indices)
        var pairs: [Int] = []
        func add(_ from: Int, _ to: Int) { if from != to { pairs.append(from * 256 + to) } }
        let one = victim()
        let other = faultDice.below(all.count)
        switch faultDice.below(6) {
        case 0: add(one, other)
        case 1:
            add(one, other)
            add(other, one)
        case 2: for host in all { add(one, host) }
        case 3: for host in all { add(host, one) }
        case 4:
            for host in all {
                add(one, host)
                add(host, one)
            }
        default:
            let side = all.map { _ in faultDice.one(in: 2) }
            for a in all {
                for b in all where side[a] != side[b] { add(a, b) }
            }
        }
        guard !pairs.isEmpty else { return }
        cut(pairs, for: faultDice.pickLog(plan.lease / 10...plan.lease * 8))
    }

    mutating func cut(_ pairs: [Int], for time: Int64) {
        guard injectsFaults else { return }
        for pair in pairs { cuts[pair / 256][pair % 256] += 1 }
        trace.record(
            now,
            -1,
            .cut,
            UInt64(pairs.count),
            "CUT " + pairs.map { "n\($0 / 256 + 1)>n\($0 % 256 + 1)" }.joined(separator: " ")
        )
        mendings.append(pairs)
        queue.plan(.mend(mendings.count - 1), at: now + time)
    }

    mutating func mend(_ pairs: [Int]) {
        guard injectsFaults else { return }
        for pair in pairs { cuts[pair / 256][pair % 256] -= 1 }
        trace.record(
            now,
            -1,
            .mend,
            UInt64(pairs.count),
            "MENDED " + pairs.map { "n\($0 / 256 + 1)>n\($0 % 256 + 1)" }.joined(separator: " ")
        )
    }

    private mutating func wipe(_ host: Int) {
        // Without a decree an operator would have to found the cluster again.
        guard history.newest != nil, !isUnusedMachine(host), hosts[host].process?.isStarted ?? true,
            mayLoseDisk(host)
        else { return }
        crash(host, power: faultDice.one(in: 2))
        _ = createIdentity(host)
        trace.record(now, host, .diskLost, hosts[host].incarnation, "DISK LOST, a new identity")
        queue.plan(
            .boot(host: host),
            at: now + faultDice.pickLog(Self.shortestDowntime...plan.lease * 4)
        )
    }
}
