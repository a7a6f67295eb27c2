// SPDX-License-Identifier: Apache-2.0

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
    /// The probe results for each address of the member. Nil for the host that serves the call.
    public var addresses: [MeasuredAddress]?
    /// The slot of a decree that this member lacks, although another has had it for a second.
    public var missingDecree: UInt64?
    /// Whether it can write to its disk and its status files; nil for an observer or a silent host.
    package var canWrite: Bool?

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
