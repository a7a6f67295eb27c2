// SPDX-License-Identifier: Apache-2.0

import Election
import Paxos

// How a `FakeSession` is established. The timeouts imitate those of the real sessions.

extension World {
    /// An initiation is repeated at intervals that double from the first to the longest.
    private static let firstRetryInterval = TimeSpan.milliseconds(10)
    private static let longestRetryInterval = TimeSpan.milliseconds(500)
    /// These attempts take about five seconds, after which a new handshake begins.
    private static let attemptsPerHandshake = 14
    /// The least time between two handshakes that `suspectSession` begins with the same peer.
    private static let shortestSuspicionInterval = TimeSpan.seconds(1)

    /// Begins a fake handshake, unless one with this peer is already under way, the replica has not
    /// started, or the sessions are real.
    mutating func beginHandshake(from host: Int, to peer: Int) {
        guard let process = hosts[host].process, process.isStarted, !plan.usesRealSessions,
            process.peers[peer].openHandshake == nil
        else { return }
        let initiator = FakeSession.End(
            host: host,
            node: hosts[host].node,
            run: process.run,
            startedAt: localTime(on: host)
        )
        let responder = FakeSession.End(host: peer, node: hosts[peer].node)
        let index = fakeSessions.count
        fakeSessions.append(FakeSession(initiator: initiator, responder: responder))
        process.peers[peer].openHandshake = index
        sendInitiation(of: index, attempt: 0)
    }

    /// Gives up the handshake that is under way, if there is one, and begins another.
    mutating func restartOpenHandshake(from host: Int, to peer: Int) {
        guard hosts[host].process?.peers[peer].openHandshake.take() != nil else { return }
        beginHandshake(from: host, to: peer)
    }

    /// Begins a handshake because the established session may be dead, but not too often.
    mutating func suspectSession(from host: Int, to peer: Int) {
        guard let process = hosts[host].process else { return }
        if let last = process.peers[peer].suspectedAt, now - last < Self.shortestSuspicionInterval {
            return
        }
        process.peers[peer].suspectedAt = now
        beginHandshake(from: host, to: peer)
    }

    /// Sends the first message of a handshake that is still open, and schedules its repetition. A
    /// frozen daemon skips the attempt. After the last attempt, a new handshake begins.
    mutating func sendInitiation(of index: Int, attempt: Int) {
        let host = fakeSessions[index].initiator.host
        let peer = fakeSessions[index].responder.host
        guard let process = hosts[host].process,
            process.run == fakeSessions[index].initiator.run,
            process.peers[peer].openHandshake == index
        else { return }
        guard attempt < Self.attemptsPerHandshake else {
            return restartOpenHandshake(from: host, to: peer)
        }
        if !process.isFrozen {
            sendToKnownAddress(.initiation(session: index), from: host, to: peer)
        }
        let interval = min(Self.firstRetryInterval * (1 << attempt), Self.longestRetryInterval)
        schedule(.retryHandshake(session: index, attempt: attempt + 1), after: interval)
    }

    /// Handles the first message at the responder, which answers every repetition too.
    mutating func receiveInitiation(of index: Int, in packet: Packet, by process: DaemonProcess) {
        let host = packet.to
        if fakeSessions[index].responder.run != process.run {
            // An earlier process has already finished this handshake, so this is a late duplicate.
            guard !fakeSessions[index].initiator.isEstablished else { return }
            fakeSessions[index].responder.run = process.run
            fakeSessions[index].responder.node = hosts[host].node
            fakeSessions[index].responder.startedAt = localTime(on: host)
        }
        let content = Packet.Content.response(session: index, run: process.run)
        let response = Packet(from: host, to: packet.from, content: content, sentAt: now)
        transmit(response, toAddress: packet.sourceAddressNumber)
    }

    /// Handles the second message at the initiator, which can use the session from now on.
    mutating func receiveResponse(
        of index: Int,
        fromRun responderRun: UInt64,
        in packet: Packet,
        by process: DaemonProcess
    ) {
        let session = fakeSessions[index]
        guard session.initiator.run == process.run, !session.initiator.isEstablished,
            session.responder.run == responderRun
        else { return }
        fakeSessions[index].initiator.isEstablished = true
        process.peers[packet.from].establishedSession = index
        process.peers[packet.from].openHandshake = nil
        rememberSource(of: packet)
        step(packet.to, .connected(hosts[packet.from].node))
    }

    /// Handles the third message at the responder. If it comes again, the initiator has missed the
    /// responder's Hello, so the Hello is repeated.
    mutating func receiveCompletion(of index: Int, in packet: Packet, by process: DaemonProcess) {
        if !fakeSessions[index].responder.isEstablished {
            fakeSessions[index].responder.isEstablished = true
            process.peers[packet.from].establishedSession = index
        } else if now - fakeSessions[index].lastHelloAt >= Self.firstRetryInterval {
            process.peers[packet.from].replySession = index
        } else {
            return
        }
        fakeSessions[index].lastHelloAt = now
        step(packet.to, .connected(hosts[packet.from].node))
    }
}
