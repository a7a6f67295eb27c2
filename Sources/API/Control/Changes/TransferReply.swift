// SPDX-License-Identifier: Apache-2.0

/// The reply of Transfer, when the new leader is decided.
public struct TransferReply: Hashable, Sendable, Decodable, JSONWritable {
    /// The previous leader.
    public var from: String
    /// The new leader.
    public var to: String
    /// The new leader's epoch.
    public var epoch: UInt64

    public init(from: String, to: String, epoch: UInt64) {
        self.from = from
        self.to = to
        self.epoch = epoch
    }

    public func write(to writer: inout JSONWriter) {
        writer.object { writer in
            writer.field("from", from)
            writer.field("to", to)
            writer.field("epoch", epoch)
        }
    }
}
