// SPDX-License-Identifier: Apache-2.0

/// Holds back the messages of one kind before they reach a host, until messages of other kinds have
/// overtaken them. The fault `overtake` creates these buffers.
struct ReorderBuffer {
    let kind: CriticalMessageKind
    /// The hosts whose messages are held back.
    let senders: [Int]
    /// How many messages of other kinds must still overtake.
    var overtakesLeft: Int64
    /// When the packets are released even if too few have overtaken them.
    let deadline: Moment
    var packets: [Packet] = []
}
