// SPDX-License-Identifier: Apache-2.0

/// The settings that all members share, as part of the decree. `electd.conf` sets them only
/// for the first decree.
public struct Settings: Hashable, Sendable {
    /// How long a grant lasts: 20 to 60,000 ms.
    public var leaseMilliseconds: UInt32
    /// The lease that the operator configured, if a leader has lengthened `leaseMilliseconds`
    /// because the network or the disks are too slow. Nil while the configured lease is in force.
    public var configuredLeaseMilliseconds: UInt32?
    /// The longest time between two renewals: at most a third of the lease.
    public var heartbeatMilliseconds: UInt32
    /// No rule uses this, because `ClockBound` is fixed. However, every stored decree has its tag.
    public var driftPPM: UInt32

    // Policies. The default holds if a decree has no value.

    /// Whether an observer that asked for a vote gets it automatically.
    public var autoPromote = true
    /// Whether a host's new identity takes the place of the old one automatically.
    public var autoReplace = true
    /// The greatest number of voters that automatic promotion makes: 1 to 31.
    public var maxVoters: UInt8 = 7
    /// How long a member may go unheard before it is marked as down, but never less than a lease. 0
    /// selects the default: 2 s or 4 leases, whichever is longer.
    public var downAfterMilliseconds: UInt32 = 0
    public var admission = Admission.open
    /// How long a better candidate must answer before it takes over; 0 means never.
    public var preemptAfterMilliseconds: UInt32 = 0
    public var protocolVersion: UInt8 = 1
    /// Whether the leader runs the job.
    public var runsJobs = true

    public init(
        leaseMilliseconds: UInt32 = 500,
        heartbeatMilliseconds: UInt32 = 100,
        driftPPM: UInt32 = 1000
    ) {
        self.leaseMilliseconds = leaseMilliseconds
        self.heartbeatMilliseconds = heartbeatMilliseconds
        self.driftPPM = driftPPM
    }

    public var lease: TimeSpan { .milliseconds(leaseMilliseconds) }
    /// The configured heartbeat interval. The actual interval is somewhat shorter, to allow for
    /// clock error (see `ClockBound.shortened`).
    public var heartbeat: TimeSpan { .milliseconds(heartbeatMilliseconds) }
    public static let leaseLimits: ClosedRange<UInt32> = 20...60_000
    public var downAfter: TimeSpan {
        downAfterMilliseconds > 0
            ? max(.milliseconds(downAfterMilliseconds), lease) : max(.milliseconds(2000), lease * 4)
    }
    public var preemptAfter: TimeSpan? {
        preemptAfterMilliseconds > 0 ? .milliseconds(preemptAfterMilliseconds) : nil
    }

    /// The longest wait that a policy may have: a day.
    public static let longestMilliseconds: UInt64 = 86_400_000

    /// Why these settings are invalid; nil if they are valid.
    public var objection: String? {
        guard Self.leaseLimits.contains(leaseMilliseconds) else {
            return "a lease of \(lease.exactText) is not between 20ms and 1min"
        }
        guard heartbeatMilliseconds >= 1, heartbeatMilliseconds <= leaseMilliseconds / 3 else {
            return "a heartbeat every \(heartbeat.exactText) is not between 1ms and a third of the "
                + "lease, \(exactText(milliseconds: leaseMilliseconds / 3)): the lease must outlast "
                + "two lost heartbeats"
        }
        guard driftPPM <= 100_000 else {
            return "a drift bound of \(driftPPM) ppm is more than a tenth"
        }
        guard (1...31).contains(maxVoters) else {
            return "max-voters must be from 1 to 31, not \(maxVoters)"
        }
        for wait in [Setting.downAfter, .preemptAfter] where self[wait] > Self.longestMilliseconds {
            return "\(wait.name) must be at most a day, not \(exactText(milliseconds: self[wait]))"
        }
        return protocolVersion >= 1 ? nil : "there is no protocol version 0; the first one is 1"
    }

    mutating func lengthenLease(to lease: TimeSpan) {
        configuredLeaseMilliseconds = configuredLeaseMilliseconds ?? leaseMilliseconds
        leaseMilliseconds = UInt32(lease.millisecondsUp)
    }

    var withConfiguredLease: Settings? {
        guard let lease = configuredLeaseMilliseconds else { return nil }
        var settings = self
        settings.leaseMilliseconds = lease
        settings.configuredLeaseMilliseconds = nil
        return settings
    }

    /// All values as they were set, even if a longer lease is in force.
    public var values: SettingsChange {
        let set = withConfiguredLease ?? self
        var values: SettingsChange = [:]
        for setting in Setting.allCases { values[setting] = set[setting] }
        return values
    }

    public func changed(by change: SettingsChange) -> Settings {
        var new = self
        if change[.lease] != nil { new.configuredLeaseMilliseconds = nil }
        for setting in Setting.allCases {
            if let value = change[setting] { new[setting] = value }
        }
        return new
    }

    /// A setting as a number. Before assigning a value, the caller must check that the setting
    /// allows it.
    public subscript(setting: Setting) -> UInt32 {
        get {
            switch setting {
            case .lease: leaseMilliseconds
            case .heartbeat: heartbeatMilliseconds
            case .drift: driftPPM
            case .autoPromote: autoPromote ? 1 : 0
            case .autoReplace: autoReplace ? 1 : 0
            case .maxVoters: UInt32(maxVoters)
            case .downAfter: downAfterMilliseconds
            case .admission: admission.number
            case .preemptAfter: preemptAfterMilliseconds
            case .protocolVersion: UInt32(protocolVersion)
            case .jobs: runsJobs ? 1 : 0
            }
        }
        set {
            switch setting {
            case .lease: leaseMilliseconds = newValue
            case .heartbeat: heartbeatMilliseconds = newValue
            case .drift: driftPPM = newValue
            case .autoPromote: autoPromote = newValue != 0
            case .autoReplace: autoReplace = newValue != 0
            case .maxVoters: maxVoters = UInt8(clamping: newValue)
            case .downAfter: downAfterMilliseconds = newValue
            case .admission: admission = Admission(number: newValue) ?? admission
            case .preemptAfter: preemptAfterMilliseconds = newValue
            case .protocolVersion: protocolVersion = UInt8(clamping: newValue)
            case .jobs: runsJobs = newValue != 0
            }
        }
    }
}
