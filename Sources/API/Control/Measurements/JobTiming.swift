// SPDX-License-Identifier: Apache-2.0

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
