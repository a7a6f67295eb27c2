// SPDX-License-Identifier: Apache-2.0

// The doctor takes its conclusions about the cluster and the job from `Diagnosis`, and adds only what
// needs a look at this host.

import Control
import ElectTypes

/// A problem of the diagnosis, as the doctor reports it.
struct DiagnosedProblem: Finding {
    let problem: Problem

    var code: String { problem.kind.rawValue }
    var isFault: Bool { problem.isFault }
    var message: String { problem.statement }
    var remedy: String { problem.remedy + (problem.lastResort.map { "; \($0)" } ?? "") }

    /// The `group` under which this problem appears in the doctor's JSON output.
    var group: String {
        switch problem.kind {
        case .noQuorum: "ways"
        case .notReady: "ready"
        case .notAdmitted, .noLeader, .split, .voterDown, .paused, .noFailover, .applicant: "leader"
        case .jobCannotMove, .jobFailed, .jobStopped, .jobAbsent, .jobUnknown, .jobStarting,
            .jobStopping, .jobOff, .jobNotInstalled, .unitMissing, .runInterrupted:
            "job"
        }
    }
}

/// A sign of a second cluster or a second copy of the job, which the status does not show.
enum ClusterFinding: Finding, Equatable {
    case otherKey(address: String)
    /// A leader unit runs here although this host does not lead. This happens when a package's
    /// script runs `systemctl reenable`, which removes the link that `add-wants` has made.
    case unitOnFollower(MissingUnit)

    var code: String {
        switch self {
        case .otherKey: "cluster-other-key"
        case .unitOnFollower: "job-unit-on-follower"
        }
    }

    /// Another cluster key is only a remark, because anyone can send such a packet.
    var isFault: Bool { if case .otherKey = self { false } else { true } }

    var message: String {
        switch self {
        case .otherKey(let address):
            "the host at \(address) contacts this host, but uses another cluster key"
        case .unitOnFollower(let missing):
            "\(missing.message), and runs here although this host does not lead"
        }
    }

    var remedy: String {
        switch self {
        case .otherKey:
            "run 'electctl status' on that host; if this host should belong to that cluster, "
                + "run 'electctl leave' and 'electctl join' here"
        case .unitOnFollower(let missing):
            "stop it here, then run 'systemctl edit electd-leader.target' and add "
                + "Wants=\(missing.unit) to [Unit], which survives package upgrades"
        }
    }
}

func examine(leaderOf status: Status, _ setup: Setup?) -> Examination {
    guard let leader = status.answer.leader else {
        return Examination("leader", summary: "not known to this host")
    }
    let findings = setup?.otherKey.map { [ClusterFinding.otherKey(address: $0)] } ?? []
    return Examination("leader", summary: "\(leader), epoch \(status.answer.epoch)", findings)
}

/// Examines the job. Returns nil if the cluster has none, or this host knows no leader.
func examine(jobOf status: Status, isActive: (String) -> Bool = isActive(unit:)) -> Examination? {
    guard let job = status.job, let host = job.host,
        job.kind != .none || !status.missingUnits.isEmpty
    else { return nil }
    let strays = status.missingUnits.filter {
        host != status.selfName && $0.hosts.contains(status.selfName) && isActive($0.unit)
    }
    return Examination(
        "job",
        summary: "\(job.state) on \(host)",
        strays.map(ClusterFinding.unitOnFollower)
    )
}

func isActive(unit: String) -> Bool {
    let state = HostProbe.program("systemctl", "show", "-P", "ActiveState", "--", unit)
    return state?.split(whereSeparator: \.isWhitespace) == ["active"]
}
