// SPDX-License-Identifier: Apache-2.0

/// The reply of GetTiming: the settings, the measurements, and the bounds that follow from them.
public struct TimingReply: Hashable, Sendable, Decodable, JSONWritable {
    /// The length of the lease, in milliseconds.
    public var lease: UInt64
    /// The time between two heartbeats, in milliseconds.
    public var heartbeat: UInt64
    /// The largest error of a clock's rate, in parts per million. It has no effect.
    public var drift: UInt64
    public var measured: [Measured]
    public var bounds: [Bound]
    /// The margins for the job.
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
