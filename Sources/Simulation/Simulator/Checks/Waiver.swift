// SPDX-License-Identifier: Apache-2.0

/// A reason for which a check of progress is skipped, or waits longer than its bound. The raw value
/// is the text that `electsim run` prints.
///
/// Each use is counted, because otherwise nobody would notice if a range of seeds passed only by
/// skipping its checks. The reasons for which a job may stay down are in `Excuse`.
package enum Waiver: String, CaseIterable, Sendable {
    case copies = "no election: a disk was copied, or an older image restored"
    case lostFounder = "no election: a founder was lost before the first decree"
    case lostMajority = "no election: a majority is lost, or each host that may lead"
    case lostCluster = "not checked: one of the clusters after a recovery, which cannot elect"
    case lateLoss = "not checked: stability, because the hosts could not elect again"
    case notIdle = "not checked: idle traffic, after a late decree, a recovery or over a long path"
    case strandedHost = "not checked: a removed host that cannot reach a majority"
    case unwrittenAddress = "not checked: new addresses, because the decree is full"
    case unreachedLeader = "not checked: a joining host that finds no room or no leader"
    case noReadyHost = "not checked: a ready leader, without a ready candidate or after a recovery"
    case onlySurvivor = "not checked: a mistaken recovery of the only candidate"
    case slowFailover = "not checked: a mistaken recovery of the leader, with slow disks"
    case longRecovery = "not checked: the return to normal, which would take ten more minutes"
    case noMissingProgram = "not checked: a missing program, because fewer than two hosts can lead"
    case noSideProgram = "not checked: a program beside units, without a running job and a standby"
    case noProbe = "not checked: a liveness probe, because fewer than two hosts can lead"
    case stoppedClocks = "new leader: the clocks of frozen hosts stood still during a recovery"
    case lateCommand = "new leader: an earlier command took effect"
    case shortLease = "new leader: the lease was too short for the network path"
    case newDecree = "more time: a new decree is under way"
    case newAddress = "more time: a new address is not yet in the decree"
    case removal = "more time: a removed host has not yet left"
    case longerLease = "more time: the leader is adapting its lease"
    case givingWay = "more time: hosts are about to give way to a survivor"
    case abortedHandover = "more time: an unready leader backs off after an aborted hand-over"
}

extension World {
    /// Counts the waiver if it applies, and returns whether it does.
    @discardableResult
    func waive(_ waiver: Waiver, if applies: Bool = true) -> Bool {
        if applies { waivers.insert(waiver) }
        return applies
    }
}
