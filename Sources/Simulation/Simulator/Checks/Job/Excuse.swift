// SPDX-License-Identifier: Apache-2.0

import Election
import JobHost
import JobRules
import Paxos

/// A documented reason for which the job may stay down. Every host must then say why it is down.
package enum Excuse: String, CaseIterable, Sendable {
    case noLeader = "the hosts that are left can elect no leader"
    case noAbleHost = "each host that may lead is broken, or lacks the job"
    case notInstalled = "the leader lacks the job, and an operator has chosen it"
    case busyMount = "a mount cannot be ended"
    case noDemotion = "a mount or a promotion cannot be ended without systemd or electd-switch"
    case strictDemotion = "a demotion has failed without Fence=, and Strict=yes forbids the job"
    case cleanExit = "the service has exited cleanly, and no Restart= covers that"
    case missedStop = "a unit has ended while electd-switch was away, perhaps by a stop"
    case noMove = "the job fails, and MoveAfter= is off or no other host can run it"
}

extension World {
    /// Nil if the job must run.
    var presentExcuse: Excuse? {
        guard isElectable else { return .noLeader }
        guard !ableHosts.isEmpty else { return .noAbleHost }
        guard let leader, setup.usesUnits else { return nil }
        let machine = hosts[leader].machine
        let isPromoted = setup.set.fence.isEmpty && !machine.files.promoted.isEmpty
        let hasMount = machine.files.listed?.contains(JobSetup.mount) == true
        // A leader whose systemd hangs must give way, even if an operator has chosen it.
        if hasJob(leader), machine.defect == .silentSystemd {
            return hasMount || isPromoted ? .noDemotion : nil
        }
        if !hasService(leader), installation.isNamed { return .notInstalled }
        guard hasJob(leader) else { return nil }
        // Only an unready leader tries again after a hand-over that was aborted.
        let isUnready = hosts[leader].process?.job.control.readiness.reasons.isEmpty == false
        // Without `MoveAfter=`, a dead service begins no hand-over, so the mount is not to blame.
        let staysFailed =
            machine.isLeftDown && setup.moveAfter == .zero && machine.files.gates[.leader] != nil
        if machine.defect == .busyMount, !machine[JobSetup.mount].isDown, !staysFailed,
            isUnready || !hasService(leader)
        {
            return .busyMount
        }
        let lacksSwitch = machine.defect != nil && machine[.electdSwitch].isDead
        if lacksSwitch, isPromoted, machine[JobSetup.promotion].active == .failed {
            return .noDemotion
        }
        // Another leader would be a second primary, and this one may not run the job again.
        if isPromoted, machine.files.hasReportedFailedDemotion, setup.ready.isStrict,
            machine.isCheckFailing
        {
            return .strictDemotion
        }
        guard machine.files.gates[.leader] != nil else { return nil }
        if machine.isLeftDown, machine[JobSetup.service].mainExit == .clean, !lacksSwitch {
            return .cleanExit
        }
        let isUnseen = (setup.members + [JobSetup.dependency]).contains {
            machine[$0].isDown && machine.files.notes[$0]?.end?.kind == .unobserved
                && machine[$0].downAt < machine.seen.receivesEventsSince
        }
        let note = machine.files.notes[JobSetup.service]
        let isCauseUnseen =
            machine.runWithMissedStop == machine[JobSetup.service].startAttemptedAt
            && note?.end?.kind == .stopped && note?.cause == nil
        if isUnseen || isCauseUnseen, !lacksSwitch { return .missedStop }
        let canMove = setup.moveAfter > .zero && ableHosts.contains { $0.index != leader }
        let fails = machine.isLeftDown || machine.defect == .failingService || lacksSwitch
        return fails && !canMove ? .noMove : nil
    }
}
