// SPDX-License-Identifier: Apache-2.0

/// Holds back the messages of one kind in front of a host, until others have overtaken them.
struct ReorderBuffer {
    let kind: MessageKind
    let senders: [Int]
    /// How many messages of other kinds must still overtake.
    var overtakesLeft: Int64
    /// When the packets are released even if too few have overtaken them.
    let deadline: Moment
    var packets: [Packet] = []
}
