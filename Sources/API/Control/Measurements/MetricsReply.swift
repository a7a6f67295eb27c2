// SPDX-License-Identifier: Apache-2.0

/// The reply of GetMetrics.
public struct MetricsReply: Hashable, Sendable, Decodable, JSONWritable {
    /// All metrics in the text format of Prometheus.
    public var text: String

    public init(text: String) { self.text = text }

    public func write(to writer: inout JSONWriter) {
        writer.object { $0.field("text", text) }
    }
}
