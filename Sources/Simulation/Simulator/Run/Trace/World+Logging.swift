// SPDX-License-Identifier: Apache-2.0

import ElectTypes
import Election
import Paxos
import Session
import Wire

extension DecodedMessage {
    var text: String {
        switch self {
        case .message(let message): "\(message)"
        case .unusablePatch(let patch): "an unusable patch against slot \(patch.base)"
        case .probe, .probeReply, .unknownKind: "no message"
        }
    }
}
