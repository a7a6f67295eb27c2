// SPDX-License-Identifier: Apache-2.0

import ElectTypes

extension Setting {
    /// Nil for a setting that is not listed for people, because no other value has an effect.
    package var purpose: String? {
        switch self {
        case .lease: "About the time of a failover; usually 2s. Raise it if hosts stall."
        case .heartbeat: "How often the lease is renewed; at most a third of the lease."
        case .drift, .protocolVersion: nil
        case .autoPromote: "Whether hosts that join get a vote automatically."
        case .autoReplace: "Whether a reinstalled host gets its old place back automatically."
        case .maxVoters: "How many hosts get a vote automatically; 5 tolerates two failures."
        case .downAfter: "When a silent member is listed as down. Failover is not affected."
        case .admission: "With approve, each new host also needs \(command: "electctl add")."
        case .preemptAfter: "Fail back to a host with a higher priority after this; 0 is never."
        case .jobs: "Set off to stop the job on all hosts, for maintenance."
        }
    }
}
