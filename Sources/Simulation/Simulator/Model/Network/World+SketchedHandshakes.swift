// SPDX-License-Identifier: Apache-2.0

import Election
import Paxos
import Wire

extension World {
    func sender(of session: Int, to host: Int) -> NodeID {
        let session = sessions[session]
        return session.initiator == host ? session.responderNode : session.initiatorNode
    }

    mutating func beginHandshake(_ host: Int, _ other: Int) {
        guard let process = hosts[host].process, process.isStarted, !plan.isSealed,
            process.links[other].opening == nil
        else { return }
        let index = sessions.count
        sessions.append(
            SessionSketch(
                initiator: host,
                responder: other,
                run: process.run,
                begun: local(host),
                nodes: (hosts[host].node, hosts[other].node)
            )
        )
        hosts[host].process?.links[other].opening = index
        retry(index, 0)
    }

    /// Repeats message 1 at growing intervals. After five seconds it begins a new handshake.
    mutating func retry(_ index: Int, _ tries: Int) {
        let session = sessions[index]
        let host = session.initiator
        guard let process = hosts[host].process, process.run == session.initiatorRun,
            process.links[session.responder].opening == index
        else { return }
        if tries >= 14 {
            hosts[host].process?.links[session.responder].opening = nil
            return beginHandshake(host, session.responder)
        }
        if !process.isPaused {
            dispatch(
                Packet(
                    from: host,
                    to: session.responder,
                    content: .first(session: index),
                    sent: now
                )
            )
        }
        queue.plan(
            .retry(session: index, tries: tries + 1),
            at: now + min(10_000_000 << Int64(tries), 500_000_000)
        )
    }
}
