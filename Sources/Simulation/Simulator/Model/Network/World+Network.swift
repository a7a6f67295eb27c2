// SPDX-License-Identifier: Apache-2.0

import Election
import Paxos

// How a packet travels through the network:
//
//     transmit ── cuts and other faults ──▶ propagate ── narrow links, delay ──▶ arrive

extension World {
    /// How many inputs can wait for a frozen daemon before its socket drops further packets.
    private static let socketBufferCapacity = 200

    /// Sends a packet to one of its receiver's addresses, unless a cut or another fault loses it.
    mutating func transmit(_ packet: Packet, toAddress number: Int) {
        var packet = packet
        packet.sourceAddressNumber = hosts[packet.from].addressNumber
        packet.targetAddressNumber = number
        networkPRNG = networkPRNGByPath.next(for: packet.path.index(hostCount: plan.hostCount))
        if cuts.contains(packet.path) || recurringFault?.drops(packet) == true {
            return logLoss(of: packet)
        }
        if injectsFaults { return transmitWithFaults(packet) }
        var delay = networkPRNG.pick(plan.packetDelay)
        if let recurringFault { delay += recurringFault.delay(of: packet) }
        propagate(packet, delay: delay)
    }

    /// Schedules the arrival of a packet, unless a narrow link drops it.
    mutating func propagate(_ packet: Packet, delay: TimeSpan) {
        guard let queueingDelay = enqueueOnNarrowLink(packet) else { return logLoss(of: packet) }
        schedule(.packet(packet), after: queueingDelay + delay)
    }

    /// Returns how long a narrow link delays the packet, or nil if the link drops it.
    private mutating func enqueueOnNarrowLink(_ packet: Packet) -> TimeSpan? {
        guard case .encrypted(let datagram) = packet.content,
            let index = narrowLinks.firstIndex(where: { $0.carries(packet) })
        else { return .zero }
        return narrowLinks[index].enqueue(byteCount: datagram.bytes.count, at: now)
    }

    /// Hands the packet to the daemon, or keeps it in the socket's buffer while the daemon is
    /// frozen. It is lost if the host has another address by now, the daemon is down or still
    /// starting, or the buffer is full.
    mutating func arrive(_ packet: Packet) {
        let host = packet.to
        guard packet.targetAddressNumber == hosts[host].addressNumber else {
            return logLoss(of: packet)
        }
        guard !isDelayedBeyondFaults(packet) else { return }
        guard let process = hosts[host].process else { return replyPortUnreachable(to: packet) }
        guard process.isStarted else { return }
        if !process.isFrozen {
            receive(packet)
        } else if process.inbox.count < Self.socketBufferCapacity {
            process.inbox.append(.packet(packet))
        }
    }

    /// Whether the packet was sent during the faults, and arrives more than an ordinary delay after
    /// their end. Such a packet is dropped, because the checks of progress assume that the faults
    /// are over.
    private func isDelayedBeyondFaults(_ packet: Packet) -> Bool {
        !injectsFaults && packet.sentAt < timeline.faultsEndedAt
            && now > timeline.faultsEndedAt + plan.packetDelay.upperBound
    }

    /// The kernel of a host without a daemon may answer by ICMP "port unreachable". The fault is
    /// called `hint`, because the reply suggests to the sender that its peer is down.
    private mutating func replyPortUnreachable(to packet: Packet) {
        guard plan.has(.hint) else { return }
        let canHearReply =
            hosts[packet.from].process?.isResponsive == true && !cuts.contains(packet.path.reversed)
        guard canHearReply, networkPRNG.flipCoin(),
            tryInject(.hint, on: packet.from, "no process runs on \(hostLabel(packet.to))")
        else { return }
        step(packet.from, .unreachable(hosts[packet.to].node))
    }

    private func logLoss(of packet: Packet) {
        log(.packetLost, on: packet.from, detail: packet.to, "lost: \(packet)")
    }
}
