// SPDX-License-Identifier: Apache-2.0

/// The keys of electd.conf. Any other key is an error: if a misspelt `Prioritiy=0` were ignored, a
/// host that must never lead could become the leader.
public enum ConfigurationKey: String, CaseIterable, Hashable, Sendable, CustomStringConvertible {
    case clusterName = "Cluster.Name"
    case clusterKey = "Cluster.Key"
    case join = "Cluster.Join"
    case nodeName = "Node.Name"
    case listen = "Node.Listen"
    case address = "Node.Address"
    case role = "Node.Role"
    case priority = "Node.Priority"
    case label = "Node.Label"
    case holdLimit = "Node.HoldLimit"
    case lease = "Election.Lease"
    case heartbeat = "Election.Heartbeat"
    case admission = "Election.Admission"
    case autoReplace = "Election.AutoReplace"
    case maxVoters = "Election.MaxVoters"
    case preemptAfter = "Election.PreemptAfter"
    case restartGrace = "Election.RestartGrace"
    case readyUnit = "Ready.Unit"
    case readyLink = "Ready.Link"
    case readyCommand = "Ready.Command"
    case readyProgram = "Ready.Program"
    case readyInterval = "Ready.Interval"
    case readyFailures = "Ready.Failures"
    case readyUser = "Ready.User"
    case readyStrict = "Ready.Strict"
    case state = "Paths.State"
    case runtime = "Paths.Runtime"
    case fence = "Switch.Fence"
    case stopGuard = "Switch.StopGuard"
    case moveAfter = "Switch.MoveAfter"

    public var section: String { String(rawValue.prefix { $0 != "." }) }

    public var name: String { String(rawValue.drop { $0 != "." }.dropFirst()) }

    /// `Node.Name`
    public var description: String { rawValue }

    var isList: Bool { self == .join || self == .listen || self == .address || self == .fence }

    public static let sections = ["Cluster", "Node", "Election", "Ready", "Paths", "Switch"]

    static func names(in section: String) -> [String] {
        allCases.filter { $0.section == section }.map(\.name)
    }
}
