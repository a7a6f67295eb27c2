// SPDX-License-Identifier: Apache-2.0

/// The reply to a change that has been decided.
public struct ChangeReply: Hashable, Sendable, Decodable, JSONWritable {
    /// The slot of the decree that made the change.
    public var decree: UInt64
    /// The epoch that this host knows after that decree.
    public var epoch: UInt64

    public init(decree: UInt64, epoch: UInt64) {
        self.decree = decree
        self.epoch = epoch
    }

    public func write(to writer: inout JSONWriter) {
        writer.object { writer in
            writer.field("decree", decree)
            writer.field("epoch", epoch)
        }
    }
}
