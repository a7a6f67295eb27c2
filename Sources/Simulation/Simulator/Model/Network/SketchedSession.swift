// SPDX-License-Identifier: Apache-2.0

import Election
import JobHost
import JobRules
import Paxos
import Placement
import RecordFormat
import Session
import Wire

/// The sketched session with another host, and the handshake that is under way.
struct Link {
    var session: Int?
    /// The session for the next message only, because its initiator has heard nothing there.
    var replyOn: Int?
    var opening: Int?
    var suspected: Moment?
    /// The address from which the newest packet came, and when that packet was sent.
    var heardFrom = 0
    var heardAt: Moment = 0
}

/// A session without cryptography, which is enough if no attacker reads the packets.
struct SessionSketch {
    let initiator: Int
    let responder: Int
    let initiatorRun: UInt64
    var responderRun: UInt64 = 0
    /// The start of the session at each end, by its own clock (R23b).
    let begun: Instant
    var answered = Instant.zero
    var isInitiated = false
    var isResponded = false
    /// Whether the initiator has received a message.
    var isHeard = false
    /// When the responder last repeated its Hello.
    var greeted: Moment = -1 << 40

    /// The authenticated nodes. A host that loses its disk later is another node.
    let initiatorNode: NodeID
    var responderNode: NodeID

    init(
        initiator: Int,
        responder: Int,
        run: UInt64,
        begun: Instant,
        nodes: (NodeID, NodeID)
    ) {
        (initiatorNode, responderNode) = nodes
        self.initiator = initiator
        self.responder = responder
        initiatorRun = run
        self.begun = begun
    }
}
