// SPDX-License-Identifier: Apache-2.0

/// The recent measurements of one kind.
public struct Measured: Hashable, Sendable, Decodable, JSONWritable {
    /// `round_trip`, `sync` or `lateness`.
    public var name: String
    public var count: Int
    /// The median in nanoseconds; nil without measurements.
    public var typical: UInt64?
    /// The maximum in nanoseconds; nil without measurements.
    public var worst: UInt64?

    public init(name: String, count: Int, typical: UInt64?, worst: UInt64?) {
        self.name = name
        self.count = count
        self.typical = typical
        self.worst = worst
    }

    private enum CodingKeys: String, CodingKey {
        case name, count
        case typical = "typical_ns"
        case worst = "worst_ns"
    }

    public func write(to writer: inout JSONWriter) {
        writer.object { writer in
            writer.field("name", name)
            writer.field("count", count)
            writer.field("typical_ns", typical)
            writer.field("worst_ns", worst)
        }
    }
}

/// The longest time that a step takes, and how it is calculated.
public struct Bound: Hashable, Sendable, Decodable, JSONWritable {
    /// `failover`, `restart`, `healing` or `transfer`.
    public var name: String
    /// The sum in words, such as `3 round trips + 4 syncs + 2 lateness`.
    public var formula: String
    /// The sum in nanoseconds.
    public var time: UInt64

    public init(name: String, formula: String, time: UInt64) {
        self.name = name
        self.formula = formula
        self.time = time
    }

    private enum CodingKeys: String, CodingKey {
        case name, formula
        case time = "ns"
    }

    public func write(to writer: inout JSONWriter) {
        writer.object { writer in
            writer.field("name", name)
            writer.field("formula", formula)
            writer.field("ns", time)
        }
    }
}

/// The margins that the lease leaves for the leader's job, in nanoseconds.
public struct JobTiming: Hashable, Sendable, Decodable, JSONWritable {
    /// The longest network outage that the job survives.
    public var silence: UInt64
    /// The time from SIGTERM to SIGKILL, if an outage lasts longer.
    public var timeToStop: UInt64
    /// The longest delay of a renewal in the last day; nil if this host has not led in that time.
    public var delay: UInt64?

    public init(silence: UInt64, timeToStop: UInt64, delay: UInt64?) {
        self.silence = silence
        self.timeToStop = timeToStop
        self.delay = delay
    }

    private enum CodingKeys: String, CodingKey {
        case silence = "silence_ns"
        case timeToStop = "stop_ns"
        case delay = "delay_ns"
    }

    public func write(to writer: inout JSONWriter) {
        writer.object { writer in
            writer.field("silence_ns", silence)
            writer.field("stop_ns", timeToStop)
            writer.field("delay_ns", delay)
        }
    }
}

/// The reply of GetTiming: the settings, the measurements, and the bounds that follow from them.
public struct TimingReply: Hashable, Sendable, Decodable, JSONWritable {
    /// The length of the lease, in milliseconds.
    public var lease: UInt64
    /// The time between two heartbeats, in milliseconds.
    public var heartbeat: UInt64
    /// The largest error of a clock's rate, in parts per million. Only release 0.1.0 uses it.
    public var drift: UInt64
    public var measured: [Measured]
    public var bounds: [Bound]
    /// The margins for the job; nil if the daemon is of an older release.
    public var job: JobTiming?

    public init(
        lease: UInt64,
        heartbeat: UInt64,
        drift: UInt64,
        measured: [Measured],
        bounds: [Bound]
    ) {
        self.lease = lease
        self.heartbeat = heartbeat
        self.drift = drift
        self.measured = measured
        self.bounds = bounds
    }

    private enum CodingKeys: String, CodingKey {
        case measured, bounds, job
        case lease = "lease_ms"
        case heartbeat = "heartbeat_ms"
        case drift = "drift_ppm"
    }

    public func write(to writer: inout JSONWriter) {
        writer.object { writer in
            writer.field("lease_ms", lease)
            writer.field("heartbeat_ms", heartbeat)
            writer.field("drift_ppm", drift)
            writer.field("measured", measured)
            writer.field("bounds", bounds)
            if let job { writer.field("job") { job.write(to: &$0) } }
        }
    }
}

/// The round trip to a member.
public struct Way: Hashable, Sendable, Decodable, JSONWritable {
    public var to: String
    /// The shortest measured time, in nanoseconds.
    public var roundTrip: UInt64

    public init(to: String, roundTrip: UInt64) {
        self.to = to
        self.roundTrip = roundTrip
    }

    private enum CodingKeys: String, CodingKey {
        case to
        case roundTrip = "round_trip_ns"
    }

    public func write(to writer: inout JSONWriter) {
        writer.object { writer in
            writer.field("to", to)
            writer.field("round_trip_ns", roundTrip)
        }
    }
}

/// The result of probing one address of a member from the host that serves the call.
public struct MeasuredAddress: Hashable, Sendable, Decodable, JSONWritable {
    public var address: String
    public var answers: Bool
    /// Whether a full-size probe was answered. If only small ones are, the path's MTU is too small.
    public var answersFullSize: Bool
    /// Whether a datagram has come from this address since the daemon started.
    public var hasAnswered: Bool

    public init(address: String, answers: Bool, answersFullSize: Bool, hasAnswered: Bool) {
        self.address = address
        self.answers = answers
        self.answersFullSize = answersFullSize
        self.hasAnswered = hasAnswered
    }

    private enum CodingKeys: String, CodingKey {
        case address, answers
        case answersFullSize = "answers_full_size"
        case hasAnswered = "has_answered"
    }

    public func write(to writer: inout JSONWriter) {
        writer.object { writer in
            writer.field("address", address)
            writer.field("answers", answers)
            writer.field("answers_full_size", answersFullSize)
            writer.field("has_answered", hasAnswered)
        }
    }
}

/// A member, and the round trips from it.
public struct MeasuredHost: Hashable, Sendable, Decodable, JSONWritable {
    public var name: String
    /// Whether it replied. Always true for the host that was asked.
    public var answered: Bool
    /// Its release; nil if it did not reply.
    public var release: String?
    /// How much faster its clock runs than that of the host that was asked, in parts per million;
    /// nil if unknown.
    public var clockPPM: Int?
    /// The possible error of `clockPPM`.
    public var clockErrorPPM: Int?
    /// The members that replied to it.
    public var ways: [Way]
    /// The probe results for each address of the member. Nil for the host that serves the call, and
    /// if the daemon is of an older release.
    public var addresses: [MeasuredAddress]?
    /// The slot of a decree that this member lacks, although another has had it for a second.
    public var missingDecree: UInt64?
    /// Whether a test write to its disk has just succeeded; nil for an observer or an older release.
    public var canWrite: Bool?

    public init(
        name: String,
        answered: Bool,
        release: String? = nil,
        clockPPM: Int? = nil,
        clockErrorPPM: Int? = nil,
        ways: [Way] = []
    ) {
        self.name = name
        self.answered = answered
        self.release = release
        self.clockPPM = clockPPM
        self.clockErrorPPM = clockErrorPPM
        self.ways = ways
    }

    private enum CodingKeys: String, CodingKey {
        case name, answered, release, ways, addresses
        case missingDecree = "missing_decree"
        case canWrite = "can_write"
        case clockPPM = "clock_ppm"
        case clockErrorPPM = "clock_error_ppm"
    }

    public func write(to writer: inout JSONWriter) {
        writer.object { writer in
            writer.field("name", name)
            writer.field("answered", answered)
            writer.field("release", release)
            writer.field("clock_ppm", clockPPM)
            writer.field("clock_error_ppm", clockErrorPPM)
            writer.field("ways", ways)
            if let addresses { writer.field("addresses", addresses) }
            if let missingDecree { writer.field("missing_decree", missingDecree) }
            if let canWrite { writer.field("can_write", canWrite) }
        }
    }
}

/// The reply of Measure, which probes the network paths between all members.
public struct MeasureReply: Hashable, Sendable, Decodable, JSONWritable {
    /// The members in the decree's order.
    public var hosts: [MeasuredHost]
    /// The daemon's files and addresses; nil from an older release.
    public var setup: Setup?

    public init(hosts: [MeasuredHost], setup: Setup? = nil) {
        self.hosts = hosts
        self.setup = setup
    }

    public func write(to writer: inout JSONWriter) {
        writer.object { writer in
            writer.field("hosts", hosts)
            writer.field("setup") { writer in
                if let setup { setup.write(to: &writer) } else { writer.null() }
            }
        }
    }
}

/// An address of the local host, and whether the daemon receives a datagram that it sends there.
public struct OwnAddress: Hashable, Sendable, Decodable, JSONWritable {
    public var address: String
    public var heard: Bool

    public init(address: String, heard: Bool) {
        self.address = address
        self.heard = heard
    }

    public func write(to writer: inout JSONWriter) {
        writer.object { writer in
            writer.field("address", address)
            writer.field("heard", heard)
        }
    }
}

/// The files and addresses that the daemon uses.
public struct Setup: Hashable, Sendable, Decodable, JSONWritable {
    public var configuration: String
    /// The file with the cluster key: a credential, or the file that `Key=` names.
    public var key: String
    /// Whether `key` is a credential, which may have any mode; nil from release 0.1.0.
    public var keyIsCredential: Bool?
    public var stateDirectory: String
    public var runtimeDirectory: String
    public var listen: [String]
    /// The addresses of this host to which the other members send.
    public var own: [OwnAddress]
    /// An address that has sent with another cluster key in the last minute.
    public var otherKey: String?
    /// The connected programs that report their readiness under a name that `Program=` does not
    /// list; nil if there are none.
    public var unlistedPrograms: [String]?

    public init(
        configuration: String,
        key: String,
        stateDirectory: String,
        runtimeDirectory: String,
        listen: [String],
        own: [OwnAddress] = []
    ) {
        self.configuration = configuration
        self.key = key
        self.stateDirectory = stateDirectory
        self.runtimeDirectory = runtimeDirectory
        self.listen = listen
        self.own = own
    }

    private enum CodingKeys: String, CodingKey {
        case configuration, key, listen, own
        case otherKey = "other_key"
        case unlistedPrograms = "unlisted_programs"
        case keyIsCredential = "key_is_credential"
        case stateDirectory = "state_dir"
        case runtimeDirectory = "runtime_dir"
    }

    public func write(to writer: inout JSONWriter) {
        writer.object { writer in
            writer.field("configuration", configuration)
            writer.field("key", key)
            writer.field("state_dir", stateDirectory)
            writer.field("runtime_dir", runtimeDirectory)
            writer.field("listen", listen)
            writer.field("own", own)
            if let keyIsCredential { writer.field("key_is_credential", keyIsCredential) }
            if let otherKey { writer.field("other_key", otherKey) }
            if let unlistedPrograms { writer.field("unlisted_programs", unlistedPrograms) }
        }
    }
}
