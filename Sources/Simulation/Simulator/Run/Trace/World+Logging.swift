// SPDX-License-Identifier: Apache-2.0

import Election
import Paxos
import RecordFormat
import Wire

// How a world writes its trace: the general `log`, and the lines whose topic depends on their contents.

extension World {
    /// Adds a line to the trace. The text is evaluated only if it is wanted, so it is not part of the
    /// hash; `detail` stands for it there.
    ///
    /// - Parameter host: Nil for something that concerns the whole world.
    @inline(__always)
    func log<Detail: BinaryInteger>(
        _ kind: TraceKind,
        on host: Int? = nil,
        detail: Detail = UInt64.zero,
        topic: @autoclosure () -> TraceLine.Topic? = nil,
        _ text: @autoclosure () -> String
    ) {
        trace.addToHash(kind, on: host, at: now, detail: UInt64(truncatingIfNeeded: detail))
        guard let receiver = trace.receiver else { return }
        receiver(TraceLine(at: now, on: host, topic: topic() ?? kind.topic, message: text()))
    }

    @inline(__always)
    func log(_ injected: InjectedFault, on host: Int?, _ text: @autoclosure () -> String) {
        log(
            .injected(injected.fault),
            on: host,
            detail: injected.number,
            topic: .fault(injected),
            "\(injected): \(text())"
        )
    }

    func logPage(of host: Int) {
        let page = hosts[host].page
        let until = page.validUntil.nanoseconds
        log(
            .page,
            on: host,
            detail: until,
            topic: trace.noteRenewal(of: page, on: host) ? .routine : .action,
            "page: \(page.standing) epoch=\(page.epoch) slot=\(page.slot) until \(until)"
        )
    }

    /// - Parameter write: Nil for the sync with which a daemon starts.
    func logSync(of write: RecordWrite?, on host: Int, fails: Bool) {
        if fails {
            log(.sync, on: host, detail: write?.id.number ?? 0, "the sync fails")
        } else if let write {
            log(
                .sync,
                on: host,
                detail: write.id.number,
                topic: .routine,
                "\(write.id), copy \(write.side), is on disk"
            )
        } else {
            log(.sync, on: host, "what was found is on disk")
        }
    }

    /// Logs a message that has come over a fake session.
    func logArrival(of decoded: DecodedMessage, in packet: Packet, number: UInt64) {
        log(.received, on: packet.to, detail: number, topic: decoded.topic, "hears \(packet)")
    }

    /// Logs a message that has come over a real session.
    func logArrival(of decoded: DecodedMessage, byteCount: Int, on host: Int, from sender: NodeID) {
        log(.received, on: host, detail: byteCount, "hears \(sender): \(decoded.traceText)")
    }
}

extension DecodedMessage {
    fileprivate var traceText: String {
        switch self {
        case .message(let message): "\(message)"
        case .unusablePatch(let patch): "an unusable patch against slot \(patch.base)"
        case .probe, .probeReply, .unknownKind: "no message"
        }
    }

    fileprivate var topic: TraceLine.Topic {
        // Only the messages that carry a decree are sent as patches.
        guard case .message(let message) = self else { return .paxosMessage }
        switch message.body {
        case .prepare, .promise, .accept, .accepted, .decided, .release, .refuse:
            return .paxosMessage
        default: return .routine
        }
    }
}
