// SPDX-License-Identifier: Apache-2.0

/// A time without a leader or without the job, as this host saw it.
public struct Outage: Hashable, Sendable, Decodable, JSONWritable {
    /// `leader` or `job`.
    public var of: String
    public var milliseconds: UInt64
    /// For people: `2026-11-21T01:20:01Z`.
    public var ended: String
    /// The time of `ended` on `CLOCK_BOOTTIME`, in nanoseconds.
    public var endedBoottime: UInt64
    /// A sentence with the length, and how it began.
    public var text: String

    package init(
        of: String,
        milliseconds: UInt64,
        ended: String,
        endedBoottime: UInt64,
        text: String
    ) {
        self.of = of
        self.milliseconds = milliseconds
        self.text = text
        self.ended = ended
        self.endedBoottime = endedBoottime
    }

    private enum CodingKeys: String, CodingKey {
        case of, ended, text
        case milliseconds = "length_ms"
        case endedBoottime = "ended_boottime_ns"
    }

    public func write(to writer: inout JSONWriter) {
        writer.object { writer in
            writer.field("of", of)
            writer.field("length_ms", milliseconds)
            writer.field("ended", ended)
            writer.field("ended_boottime_ns", endedBoottime)
            writer.field("text", text)
        }
    }
}
