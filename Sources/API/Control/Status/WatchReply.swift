// SPDX-License-Identifier: Apache-2.0

/// A reply of Watch: an event, and the status after it.
public struct WatchReply: Hashable, Sendable, Decodable, JSONWritable {
    /// The kind of the first reply.
    public static let snapshot = "snapshot"

    /// The number of the event; in a snapshot, of the newest event. It grows by one each time.
    public var sequence: UInt64
    /// A stable code for the event, or `snapshot`.
    public var kind: String
    /// A stable code for the reason.
    public var cause: String
    /// The event's line in the journal.
    public var text: String
    /// The status after the event.
    public var status: Status

    public init(sequence: UInt64, kind: String, cause: String, text: String, status: Status) {
        self.sequence = sequence
        self.kind = kind
        self.cause = cause
        self.text = text
        self.status = status
    }

    private enum CodingKeys: String, CodingKey {
        case kind, cause, text, status
        case sequence = "seq"
    }

    public func write(to writer: inout JSONWriter) {
        writer.object { writer in
            writer.field("seq", sequence)
            writer.field("kind", kind)
            writer.field("cause", cause)
            writer.field("text", text)
            writer.field("status") { status.write(to: &$0) }
        }
    }
}
