// SPDX-License-Identifier: Apache-2.0

/// The reply of GetHistory.
public struct HistoryReply: Hashable, Sendable, Decodable, JSONWritable {
    /// The entries, the oldest first.
    public var entries: [HistoryEntry]

    public init(entries: [HistoryEntry]) { self.entries = entries }

    /// Returns a whole Varlink reply of entries that are JSON already, including its NUL.
    public static func reply(of entries: some Sequence<[UInt8]>) -> [UInt8] {
        var bytes = Array(#"{"parameters":{"entries":["#.utf8)
        bytes += entries.joined(separator: [UInt8(ascii: ",")])
        return bytes + Array("]}}\0".utf8)
    }

    public func write(to writer: inout JSONWriter) {
        writer.object { writer in
            writer.field("entries", entries)
        }
    }
}
