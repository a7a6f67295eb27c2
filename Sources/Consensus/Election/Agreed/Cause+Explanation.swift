// SPDX-License-Identifier: Apache-2.0

extension Cause {
    /// The cause as a clause for people.
    package var explanation: String {
        switch self {
        case .elected: "the first leader"
        case .expired: "the lease of the previous leader expired"
        case .transfer: "the previous leader was not ready, or had a lower priority"
        case .stop: "electd was stopped on the previous leader"
        case .drain: "a member was drained"
        case .unhealthy: "the disk of the previous leader failed, or was too slow"
        case .joined: "a host joined"
        case .left: "a host removed itself"
        case .removed: "a host was removed"
        case .replaced: "a host replaced another one, or its own lost identity"
        case .promoted: "an observer became a voter"
        case .down: "a member has stopped, or has not been heard for long"
        case .up: "a member is heard again"
        case .address: "a member's address changed"
        case .settings: "a setting, a member's entry or a pause was changed"
        case .recovered: "the cluster was recovered after its majority was lost"
        }
    }
}
