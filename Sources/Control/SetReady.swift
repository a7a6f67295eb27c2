// SPDX-License-Identifier: Apache-2.0

import FoundationEssentials

/// The call SetReady. It is not a case of `Request` and `Method`, because a new case would break
/// each `switch` over them in an application.
package struct SetReady: Hashable, Sendable {
    package static let method = "io.electd.SetReady"
    /// The names under which the programs of electd report a failure without any configuration
    /// begin with this.
    package static let ownPrefix = "electd:"
    /// This file is in the runtime directory while `Strict=yes` forbids the leader's jobs.
    package static let blockedFile = "blocked"

    package var name: String
    package var isReady: Bool
    package var reason: String?
    /// How long the statement lasts; nil for as long as its connection.
    package var milliseconds: UInt64?

    package init(name: String, isReady: Bool, reason: String? = nil, milliseconds: UInt64? = nil) {
        self.name = name
        self.isReady = isReady
        self.reason = reason
        self.milliseconds = milliseconds
    }

    init(parsing message: Data) throws(ControlError) {
        let given = try parameters(SetReadyParameters.self, message)
        guard let name = given.name else { throw .invalidParameter("name") }
        guard let isReady = given.ready else { throw .invalidParameter("ready") }
        let time = try natural(given.for_ms, "for_ms")
        if let time, !(1...86_400_000).contains(time) { throw .invalidParameter("for_ms") }
        self.init(name: name, isReady: isReady, reason: given.reason, milliseconds: time)
    }

    /// The whole Varlink call, including its NUL.
    package func bytes() -> [UInt8] {
        var writer = JSONWriter()
        writer.object { writer in
            writer.field("method", Self.method)
            writer.field("parameters") { writer in
                writer.object { writer in
                    writer.field("name", name)
                    writer.field("ready", isReady)
                    writer.field("reason", reason)
                    writer.field("for_ms", milliseconds)
                }
            }
        }
        writer.append(0)
        return writer.bytes
    }
}

private struct SetReadyParameters: Parameters {
    static let names = ["name", "ready", "reason", "for_ms"]
    var name: String?
    var ready: Bool?
    var reason: String?
    var for_ms: Int64?
}

package struct SetReadyReply: Decodable, JSONWritable {
    /// Whether the readiness of the host depends on that name.
    package var counts: Bool

    package init(counts: Bool) { self.counts = counts }

    package func write(to writer: inout JSONWriter) {
        writer.object { $0.field("counts", counts) }
    }
}
