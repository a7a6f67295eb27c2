// SPDX-License-Identifier: Apache-2.0

import Election
import Paxos

// The shell around a replica. Like the daemon, it gives the replica one input and carries out the
// effects in their order. Unlike the daemon, it may crash or freeze between any two of them.

extension World {
    /// One in so many crashes in the middle of a step is a power failure, if the world has those.
    private static let powerFailureOdds = 3

    /// The longest time for which a daemon stays down after an orderly stop. It allows for an election.
    private var longestPlannedDowntime: TimeSpan { plan.lease * 3 }

    /// Gives one input to a host's replica, carries out the effects, and checks the result. Unless
    /// a fault interrupts the step or the daemon ends, its timer and its job are then brought up to
    /// date.
    mutating func step(_ host: Int, _ input: Input) {
        stepCount += 1
        stepPRNG = stepPRNGByHost.next(for: host)
        guard let process = hosts[host].process else { return }
        countSituations(on: host, process, before: input)
        let effects = process.replica.step(input, at: localTime(on: host))
        tlaWriter?.recordStep(of: host, input, effects, in: self)
        checkStep(of: host, process, input, effects)
        if interruptStep(of: host, process, effects) { return }
        perform(effects[...], on: host)
        guard hosts[host].process != nil else { return }
        checkAfterEffects(on: host, process)
        setReplicaTimer(on: host)
        exitIfReadyToRestart(host)
        reportReadinessChange(on: host)
        stepJobControl(on: host)
    }

    /// Lets the faults `halfStep` and `halfFreeze` strike after only some of the effects. Returns
    /// whether one of them did.
    private mutating func interruptStep(
        of host: Int,
        _ process: DaemonProcess,
        _ effects: Effects
    ) -> Bool {
        let count = effects.count
        guard injectsFaults, count > 1 else { return false }
        if isStepInterrupted(by: .halfStep, on: host, effectCount: count) {
            perform(effects[..<stepPRNG.below(count)], on: host)
            crashAndRestart(
                host,
                losingPower: plan.has(.power) && stepPRNG.one(in: Self.powerFailureOdds)
            )
            return true
        }
        if isStepInterrupted(by: .halfFreeze, on: host, effectCount: count) {
            let performedCount = stepPRNG.below(count)
            perform(effects[..<performedCount], on: host)
            process.pendingEffects = effects[performedCount...]
            freezeDaemon(on: host)
            return true
        }
        return false
    }

    private mutating func isStepInterrupted(by fault: Fault, on host: Int, effectCount: Int) -> Bool
    {
        plan.has(fault) && stepPRNG.one(in: FaultOdds.interruptedStep)
            && tryInject(fault, on: host, "of \(effectCount) effects not all are carried out")
    }

    mutating func perform(_ effects: Slice<Effects>, on host: Int) {
        guard let run = hosts[host].process?.run else { return }
        for effect in effects {
            // An earlier effect may have ended the process.
            guard hosts[host].process?.run == run, violation == nil else { return }
            switch effect {
            case .withdraw:
                publishPage(on: host)
                notifyWatchers(on: host)
            case .write(let record): write(record, on: host)
            case .send(let envelope):
                send(envelope, from: host)
                disturbRound(after: envelope, from: host)
            case .publish: publishPage(on: host)
            case .emit(let event): handle(event, on: host)
            }
        }
    }

    private func notifyWatchers(on host: Int) {
        hosts[host].process?.lastSummaryForWatchers = hosts[host].page.summary
    }

    /// Reacts to an event of the replica as the daemon and its service manager would.
    private mutating func handle(_ event: Event, on host: Int) {
        log(.event, on: host, "\(event)")
        notifyWatchers(on: host)
        checkEvent(event, on: host)
        switch event {
        case .decided(let decree): hosts[host].historyFile.append(decree, unixTime: now.unixTime)
        case .stopped:
            exitDaemon(on: host)
            let downtime = faultPRNG.pickLogUniform(Self.quickestRestart...longestPlannedDowntime)
            schedule(.startDaemon(host: host), after: downtime)
        case .storageFailed:
            exitDaemon(on: host)
            schedule(.startDaemon(host: host), after: Self.daemonRestartDelay)
        case .removed:
            exitDaemon(on: host)
            hosts[host].isRemoved = true
        case .superseded:
            exitDaemon(on: host)
            hosts[host].staysDown = true
        case .olderImage:
            // The host continues as if its disk were lost (R23a).
            exitDaemon(on: host)
            createIdentity(on: host)
            schedule(.startDaemon(host: host), after: Self.daemonRestartDelay)
        default: break
        }
    }
}
