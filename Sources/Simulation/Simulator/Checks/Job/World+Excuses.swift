// SPDX-License-Identifier: Apache-2.0

import Election
import JobHost
import JobRules
import JobTypes
import Paxos

// Decides from the true state of the hosts whether an `Excuse` allows the job to stay down.

extension World {
    /// Why the job may be down at this moment; nil if it must run.
    var presentExcuse: Excuse? {
        guard canElect else { return .noLeader }
        guard !healthyCandidates.isEmpty else { return .noHealthyCandidate }
        guard let leader, jobSetup.usesUnits else { return nil }
        let runtime = hosts[leader].jobRuntime
        // A leader whose systemd hangs must hand over, even if an operator has chosen it. It is
        // excused only if it has a mount or a promotion, which cannot be ended without systemd.
        if hasJob(leader), runtime.defect == .silentSystemd {
            let hasMount = runtime.files.switchState.listed?.contains(JobSetup.mount) == true
            return hasMount || isPromotedWithoutFence(runtime) ? .noDemotion : nil
        }
        if !hasService(leader), jobHistory.leaderChanges.isChosenByOperator { return .notInstalled }
        guard hasJob(leader) else { return nil }
        return excuseForBlockedHandover(from: leader) ?? excuseForStoppedService(on: leader)
    }

    /// The excuse of a leader that cannot hand over, because a part of its job cannot be ended.
    private func excuseForBlockedHandover(from leader: Int) -> Excuse? {
        let runtime = hosts[leader].jobRuntime
        if runtime.defect == .busyMount, !runtime.systemd[JobSetup.mount].isDown,
            triesToHandOver(leader)
        {
            return .busyMount
        }
        guard isPromotedWithoutFence(runtime) else { return nil }
        if hasLostSwitch(runtime), runtime.systemd[JobSetup.promotion].active == .failed {
            return .noDemotion
        }
        // Another leader would be a second primary, and this leader may not run the job again.
        let isForbidden = jobSetup.ready.isStrict && runtime.isCheckFailing
        let hasFailedDemotion = runtime.files.switchState.hasReportedFailedDemotion
        return hasFailedDemotion && isForbidden ? .strictDemotion : nil
    }

    /// Whether the leader keeps trying to hand over after an aborted attempt. Only a leader that is
    /// unready or lacks the service does so, and without `MoveAfter=`, a dead service begins no
    /// hand-over at all.
    private func triesToHandOver(_ leader: Int) -> Bool {
        let runtime = hosts[leader].jobRuntime
        let staysFailed =
            runtime.systemd.isServiceLeftDown && jobSetup.moveAfter == .zero
            && runtime.files.isLeaderGateOpen
        return !staysFailed && (hasUnreadyReason(leader) || !hasService(leader))
    }

    /// The excuse of a leader that may run the job, but whose service is rightly left stopped, or
    /// fails and cannot move.
    private func excuseForStoppedService(on leader: Int) -> Excuse? {
        let runtime = hosts[leader].jobRuntime
        let systemd = runtime.systemd
        guard runtime.files.isLeaderGateOpen else { return nil }
        if !hasLostSwitch(runtime) {
            if systemd.isServiceLeftDown, systemd[JobSetup.service].mainExit == .clean {
                return .cleanExit
            }
            if hasSwitchMissedStop(runtime) { return .missedStop }
        }
        let isFailing =
            systemd.isServiceLeftDown || runtime.defect == .failingService || hasLostSwitch(runtime)
        let canMove =
            jobSetup.moveAfter > .zero && healthyCandidates.contains { $0.index != leader }
        return isFailing && !canMove ? .noMove : nil
    }

    /// Whether a unit has ended while electd-switch was dead, or the service has stopped for a
    /// reason that electd-switch could not see. electd-switch must then assume that an
    /// administrator has stopped the unit.
    private func hasSwitchMissedStop(_ runtime: JobRuntime) -> Bool {
        let systemd = runtime.systemd
        let notes = runtime.files.switchState.notes
        let hasMissedEnd = (jobSetup.leaderUnits + [JobSetup.dependency]).contains { unit in
            systemd[unit].isDown && notes[unit]?.end?.kind == .unobserved
                && systemd[unit].downAt < runtime.electdSwitch.observation.receivesEventsSince
        }
        let note = notes[JobSetup.service]
        let hasMissedCause =
            systemd.startBeforeMissedStop == systemd[JobSetup.service].startAttemptedAt
            && note?.end?.kind == .stopped && note?.cause == nil
        return hasMissedEnd || hasMissedCause
    }

    private func isPromotedWithoutFence(_ runtime: JobRuntime) -> Bool {
        !jobSetup.hasFence && !runtime.files.switchState.promoted.isEmpty
    }

    /// Whether electd-switch is dead on a host with a lasting defect, so that it may never return.
    private func hasLostSwitch(_ runtime: JobRuntime) -> Bool {
        runtime.defect != nil && runtime[.electdSwitch].isDead
    }
}
