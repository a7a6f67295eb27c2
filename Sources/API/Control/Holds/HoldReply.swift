// SPDX-License-Identifier: Apache-2.0

/// A reply of Hold.
///
///     held ─────▶ let_go ─────▶ the program closes its connection: the hand-over continues
///      │  ◀─────     │
///      └─────────────┴────────▶ lost: the last reply
public struct HoldReply: Hashable, Sendable, Decodable, JSONWritable {
    public enum State: String, CaseIterable, Hashable, Sendable, Decodable {
        /// This host leads, and waits for this program before a planned hand-over.
        case held
        /// A planned hand-over is waiting: stop all work of the leader, then close the connection.
        case letGo = "let_go"
        /// This host no longer leads.
        case lost
    }

    public var state: State
    /// The epoch that is or was held: the fencing token.
    public var epoch: UInt64
    /// The boot id of the clock that both times refer to.
    public var bootID: String
    /// The end of the lease on `CLOCK_BOOTTIME`, in nanoseconds; 0 in the last reply. The lease
    /// page has newer values.
    public var validUntil: UInt64
    /// When a hand-over stops waiting for this program; nil if no hand-over is in progress.
    public var letGoBy: UInt64?

    public init(
        _ state: State,
        epoch: UInt64,
        bootID: String,
        validUntil: UInt64,
        letGoBy: UInt64? = nil
    ) {
        self.state = state
        self.epoch = epoch
        self.bootID = bootID
        self.validUntil = validUntil
        self.letGoBy = letGoBy
    }

    private enum CodingKeys: String, CodingKey {
        case state, epoch
        case bootID = "boot_id"
        case validUntil = "valid_until_boottime_ns"
        case letGoBy = "let_go_by_boottime_ns"
    }

    public func write(to writer: inout JSONWriter) {
        writer.object { writer in
            writer.field("state", state.rawValue)
            writer.field("epoch", epoch)
            writer.field("boot_id", bootID)
            writer.field("valid_until_boottime_ns", validUntil)
            writer.field("let_go_by_boottime_ns", letGoBy)
        }
    }
}
