// SPDX-License-Identifier: Apache-2.0

/// The call SetReady. It is not a case of `Request` and `Method`, because a new case would break
/// each `switch` over them in an application.
package struct SetReady: Hashable, Sendable {
    package static let method = "io.electd.SetReady"

    /// Declares that the hold on the same connection ends by itself, so that its end is no outage.
    /// It is not a parameter of Hold, because older daemons refuse unknown parameters, but ignore
    /// unknown names.
    package static let oneOffHold = SetReady(name: "Hold=one-off", isReady: true)

    package var name: String
    package var isReady: Bool
    package var reason: String?
    /// How long the report is valid; nil for as long as its connection.
    package var milliseconds: UInt64?

    package init(name: String, isReady: Bool, reason: String? = nil, milliseconds: UInt64? = nil) {
        self.name = name
        self.isReady = isReady
        self.reason = reason
        self.milliseconds = milliseconds
    }

    /// The whole Varlink call, including its NUL.
    package func bytes(oneway: Bool = false) -> [UInt8] {
        Call.bytes(of: Self.method, oneway: oneway) { writer in
            writer.object { writer in
                writer.field("name", name)
                writer.field("ready", isReady)
                writer.field("reason", reason)
                writer.field("for_ms", milliseconds)
            }
        }
    }
}

/// The reply of SetReady.
package struct SetReadyReply: Decodable, JSONWritable {
    /// Whether the readiness of the host depends on that name.
    package var counts: Bool
    /// For the names of checks: when electd last read its configuration, on CLOCK_BOOTTIME.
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
