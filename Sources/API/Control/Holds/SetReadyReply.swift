// SPDX-License-Identifier: Apache-2.0

/// The reply of SetReady.
package struct SetReadyReply: Decodable, JSONWritable {
    /// Whether the host's readiness depends on the name under which the caller has reported.
    package var counts: Bool
    /// When electd last read its configuration, on `CLOCK_BOOTTIME`. Only replies to health checks
    /// have it, so that the checker notices a reload.
    package var configuredAt: UInt64?

    private enum CodingKeys: String, CodingKey {
        case counts
        case configuredAt = "configured_boottime_ns"
    }

    package init(counts: Bool, configuredAt: UInt64? = nil) {
        self.counts = counts
        self.configuredAt = configuredAt
    }

    package func write(to writer: inout JSONWriter) {
        writer.object { writer in
            writer.field("counts", counts)
            if let configuredAt { writer.field("configured_boottime_ns", configuredAt) }
        }
    }
}
