// SPDX-License-Identifier: Apache-2.0

// The doctor takes its conclusions about the cluster and the job from the daemon's `Diagnosis`, and
// adds only what needs a look at this host, or a probe.

import CommandSupport
import Control
import ElectTypes
import JobTypes
import Linux

func examine(leaderOf status: Status, _ setup: Setup?) -> Examination {
    guard let leader = status.answer.leader else {
        return Examination("leader", summary: "not known to this host")
    }
    var findings: [Problem] = []
    // Another cluster key is only a remark, because anyone can send such a packet.
    if let address = setup?.otherKey {
        findings.addRemark(
            .clusterOtherKey,
            "the host at \(address) contacts this host, but uses another cluster key",
            remedy:
                !status.withOtherKey.isEmpty
                ? Problem.otherKeyRemedy
                : "run \(command: "electctl status") on that host; if this host should belong to that cluster, "
                    + "run \(command: "electctl leave") and \(command: "electctl join") here"
        )
    }
    return Examination("leader", summary: "\(leader), epoch \(status.answer.epoch)", findings)
}

/// Returns nil if no rotation of the cluster key is under way. It is only a remark, because every
/// rotation is unfinished until the operator has visited all members.
func examine(rotationOf status: Status) -> Examination? {
    guard let rotation = UnfinishedRotation(status) else { return nil }
    let finding = Problem.remark(
        .keyRotationUnfinished,
        "a key rotation is unfinished, so old tokens still work: \(rotation.cause)",
        remedy: rotation.remedy
    )
    return Examination("rotation", summary: "unfinished", [finding])
}

/// Returns nil if no lock is held. Only the holder's host can tell whether its process is gone.
func examine(locksOf status: Status) -> Examination? {
    guard !status.locks.isEmpty else { return nil }
    var findings: [Problem] = []
    for claim in status.locks where claim.isHolderGone != true {
        let holder = status.holder(of: claim)
        if claim.host == status.selfName, claim.pid.map(ProcessStatus.exists) == false {
            findings.addRemark(
                .lockHolderNotFound,
                "\(holder), but that process is gone, unless it runs in a container",
                remedy: claim.remedy
            )
        } else if claim.age(at: WallClock.seconds) >= .seconds(24 * 3600) {
            findings.addRemark(
                .lockHeldLong,
                "\(holder), which blocks all other work that needs this lock",
                remedy: "look for failed or stuck work on \(claim.host); \(claim.remedy)"
            )
        }
    }
    let summary: String = status.locks.map(status.holder).joined(separator: "; ")
    return Examination("locks", summary: summary, findings)
}

/// Examines the job. Returns nil if the cluster has none, or this host knows no leader.
func examine(jobOf status: Status) -> Examination? {
    guard let job = status.job, let host = job.host,
        job.kind != .none || !status.missingUnits.isEmpty
    else { return nil }
    return Examination("job", summary: "\(job.state) on \(host)")
}

extension Diagnosis {
    /// Adds the leader's units that are active here without a process, such as timers. The daemon
    /// misses them, because it cannot ask systemd.
    mutating func addSecondCopies(among unattached: [String], isActive: (String) -> Bool) {
        let active: [String] = unattached.filter(isActive)
        guard !active.isEmpty else { return }
        let copies: Problem = .secondCopy(of: active)
        let others: [Problem] = problems.filter { $0.kind != .secondCopy }
        self = Diagnosis(.fault, copies.message, problems: [copies] + others)
    }

    /// Names the broken path of each down member that answers this host's probes, but cannot reach the
    /// leader. The daemon misses it if that member still gets heartbeats, because the member then
    /// contacts no other host.
    mutating func addBrokenPaths(in status: Status, foundBy hosts: [MeasuredHost]) {
        guard status.answer.role == .follower else { return }
        let parted: [String] = hosts.filter { host in
            host.answered && !host.ways.contains { $0.to == status.answer.leader }
        }.map(\.name)
        let missed: [Member] = status.members.filter {
            !$0.up && !$0.reachable && parted.contains($0.name) && !status.cutOff.contains($0.name)
        }
        for voter in missed where voter.role != .observer {
            problems.removeAll { $0.kind == .voterDown && $0.host == voter.name }
            problems.append(status.brokenPath(toVoter: voter.name))
        }
        let observers: [String] = missed.filter { $0.role == .observer }.map(\.name)
        if !observers.isEmpty { problems.append(status.brokenPath(toObservers: observers)) }
    }
}
