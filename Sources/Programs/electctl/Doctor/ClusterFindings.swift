// SPDX-License-Identifier: Apache-2.0

import Control

/// Signs of a second cluster, and a cluster that is not yet of use.
enum ClusterFinding: Finding, Equatable {
    case split([String])
    case otherKey(address: String)
    case noFailover(voters: Int)
    case notAdmitted(String)

    var code: String {
        switch self {
        case .split: "cluster-split"
        case .otherKey: "cluster-other-key"
        case .noFailover: "cluster-no-failover"
        case .notAdmitted: "cluster-not-admitted"
        }
    }

    /// A packet with another key may come from any stranger, and a small cluster may be intended.
    var isFault: Bool {
        switch self {
        case .split, .notAdmitted: true
        case .otherKey, .noFailover: false
        }
    }

    var message: String {
        switch self {
        case .split(let names):
            "\(names.joined(separator: ", ")) \(names.count == 1 ? "is" : "are") in another cluster, "
                + "as after a recovery; if both clusters have a leader, the job runs twice"
        case .otherKey(let address):
            "the host at \(address) contacts this host, but uses another cluster key"
        case .noFailover(let voters):
            "the cluster cannot fail over: "
                + (voters < 3 ? "it has \(counted(voters, "voter"))" : "only one host may lead")
        case .notAdmitted(let name):
            "this host has a new identity, and the former \(name) still has its place"
        }
    }

    var remedy: String {
        switch self {
        case .split:
            "run 'electctl token' on the recovered host, and 'electctl join' on the others; if the "
                + "recovery was a mistake, run 'electctl leave --force' and 'electctl join' there"
        case .otherKey:
            "run 'electctl status' on that host; if this host should belong to that cluster, "
                + "run 'electctl leave' and 'electctl join' here"
        case .noFailover(let voters):
            voters < 3
                ? "run 'electctl token' here, and 'electctl join' on more hosts, until there are 3"
                : "let another voter lead, with 'electctl undrain NAME' or 'electctl set NAME "
                    + "priority=100'"
        case .notAdmitted(let name): DownVoter.readmission(of: name)
        }
    }
}

func examine(clusterOf status: Status, _ setup: Setup?) -> [ClusterFinding] {
    var findings: [ClusterFinding] = []
    if !status.inOtherCluster.isEmpty { findings.append(.split(status.inOtherCluster)) }
    // Without a leader, `LeaderFinding` names the key, and members are not the first concern.
    guard status.answer.role != .unsure else { return findings }
    if status.awaitsReadmission { findings.append(.notAdmitted(status.selfName)) }
    if let address = setup?.otherKey { findings.append(.otherKey(address: address)) }
    let leaders = status.members.count(where: \.mayLead)
    if status.quorum.voters < 3 || leaders < 2 {
        findings.append(.noFailover(voters: status.quorum.voters))
    }
    return findings
}
