// SPDX-License-Identifier: Apache-2.0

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
