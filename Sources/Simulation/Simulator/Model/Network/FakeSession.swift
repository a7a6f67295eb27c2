// SPDX-License-Identifier: Apache-2.0

import Election
import Paxos

/// A session without cryptography. Most worlds use these, because they are much faster than real
/// sessions, and are enough as long as no attacker reads the packets.
///
///     initiator ── initiation ─────────────────────────▶ responder
///               ◀───────────────────────── response ──
///               ── Hello, completing the handshake ────▶
///               ◀──────────────────────────── Hello ──
///
/// A session lasts until the process on either side exits. The description of a plan calls fake
/// sessions `sketched`.
struct FakeSession {
    /// One of the two hosts of the session.
    struct End {
        let host: Int
        /// The authenticated identity. A host that loses its disk later is another node.
        var node: NodeID
        /// The process that takes part; nil until the responder has received the initiation.
        var run: UInt64?
        /// When the session began, on this end's own clock (R23b).
        var startedAt = Instant.zero
        var isEstablished = false
    }

    var initiator: End
    var responder: End
    /// Whether the initiator has received a message, and so knows that the handshake is complete.
    var isConfirmed = false
    /// When the responder last sent its Hello.
    var lastHelloAt = Moment.zero

    /// The identity of the host at the other end.
    func peer(of host: Int) -> NodeID { initiator.host == host ? responder.node : initiator.node }
}
