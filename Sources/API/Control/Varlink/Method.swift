// SPDX-License-Identifier: Apache-2.0

/// The methods by name. The IDL describes them.
package enum Method: String, CaseIterable, Hashable, Sendable {
    case getLeader = "io.electd.GetLeader"
    case getStatus = "io.electd.GetStatus"
    case waitLeader = "io.electd.WaitLeader"
    case watch = "io.electd.Watch"
    case hold = "io.electd.Hold"
    case keepHold = "io.electd.KeepHold"
    case holdAddress = "io.electd.HoldAddress"
    case setReady = "io.electd.SetReady"
    case transfer = "io.electd.Transfer"
    case getHistory = "io.electd.GetHistory"
    case listMembers = "io.electd.ListMembers"
    case getTiming = "io.electd.GetTiming"
    case getMetrics = "io.electd.GetMetrics"
    case measure = "io.electd.Measure"
    case addMember = "io.electd.AddMember"
    case removeMember = "io.electd.RemoveMember"
    case replaceMember = "io.electd.ReplaceMember"
    case setMember = "io.electd.SetMember"
    case drain = "io.electd.Drain"
    case undrain = "io.electd.Undrain"
    case pause = "io.electd.Pause"
    case resume = "io.electd.Resume"
    case set = "io.electd.Set"
    case rotateKey = "io.electd.RotateKey"
    case getInfo = "org.varlink.service.GetInfo"
    case getInterfaceDescription = "org.varlink.service.GetInterfaceDescription"

    /// Whether it returns a stream and therefore needs `more`.
    package var streams: Bool { self == .watch || self == .hold }
}
