// SPDX-License-Identifier: Apache-2.0

/// The reply of GetStatus.
public struct StatusReply: Hashable, Sendable, Decodable, JSONWritable {
    public var status: Status

    public init(status: Status) { self.status = status }

    public func write(to writer: inout JSONWriter) {
        writer.object { $0.field("status") { status.write(to: &$0) } }
    }
}
