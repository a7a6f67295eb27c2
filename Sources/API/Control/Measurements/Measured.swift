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
