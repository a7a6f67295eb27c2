// SPDX-License-Identifier: Apache-2.0

import ElectTypes
import Testing

@testable import Session

@Suite("Long messages with receipts")
struct TransferTests {
    private var network = SessionNetwork("alpha", "beta", "gamma", "delta")

    init() {
        network.introduceAll()
        for peer in 1...3 { network.begin(0, with: peer) }
        network.deliver()
    }

    /// Sends the longest message, which has 67 fragments.
    private mutating func send(
        to peer: Int,
        _ priority: TransferPriority = .other,
        filler: UInt8 = 120
    ) {
        let message = [UInt8](repeating: filler, count: Sessions.messageBytesMax)
        let key = network.hosts[peer].key
        let now = network.now
        let sealed = network.hosts[0].sessions.seal(message, to: key, transfer: priority, at: now)
        network.post(sealed, by: 0)
    }

    private var fragmentsSent: Int { network.recorded.count { $0.kind == .trackedFragment } }

    @Test(
        "two fragments are in flight to all peers together, each leaves once, and voters come first"
    )
    mutating func window() {
        send(to: 1)
        send(to: 2)
        send(to: 3, .voter)
        var finished: [Int] = []
        while !network.queue.isEmpty {
            #expect(network.queue.count <= 2)
            network.hand(network.queue.removeFirst())
            finished += (1...3).filter {
                !finished.contains($0) && !network.hosts[$0].heard.isEmpty
            }
        }
        send(to: 1)
        #expect(finished == [3, 1, 2])
        #expect(fragmentsSent == 3 * 67)
    }

    @Test("in a large cluster, receipts widen a peer's window and a timeout narrows it again")
    mutating func widening() {
        for number in 1...100 {
            network.add("n\(number)", ring: KeyRing(SessionNetwork.clusterKey(7)))
        }
        for host in network.hosts.dropFirst() {
            network.hosts[0].sessions.setEndpoints([host.endpoint], of: host.key)
        }
        send(to: 1)
        var flights: [Int] = []
        for _ in 0..<4 {
            flights.append(network.queue.count)
            // The fragments, and then their receipts.
            for _ in 0..<2 * network.queue.count { network.hand(network.queue.removeFirst()) }
        }
        network.queue = []
        network.skip(AcknowledgedMessage.timeout)
        network.wakeAll()
        #expect(flights + [network.queue.count] == [2, 4, 8, 8, 2])
    }

    @Test("a peer that restarts during a transfer gets the message when the owner repeats it")
    mutating func restart() {
        send(to: 1)
        for _ in 0..<20 { network.hand(network.queue.removeFirst()) }
        network.restart(1)
        network.introduceAll()
        network.begin(1, with: 0)
        network.pass(.seconds(1))
        send(to: 1)
        network.deliver()
        #expect(network.hosts[1].heard.map(\.utf8.count) == [Sessions.messageBytesMax])
    }

    @Test("only lost fragments are sent again")
    mutating func loss() {
        send(to: 1)
        var count = 0
        for _ in 0..<3 {
            while !network.queue.isEmpty {
                let packet = network.queue.removeFirst()
                if packet.kind == .trackedFragment { count += 1 }
                if packet.kind == .receipt || !count.isMultiple(of: 5) { network.hand(packet) }
            }
            network.skip(AcknowledgedMessage.timeout)
            network.wakeAll()
        }
        #expect(network.hosts[1].heard.map(\.utf8.count) == [Sessions.messageBytesMax])
        #expect(count - count / 5 == 67)
    }

    @Test("a silent peer gets few fragments, delays the others once, and is forgotten")
    mutating func silent() {
        let dead = network.hosts[1].endpoint
        network.isLost = { $0.to == dead }
        send(to: 1, .voter)
        send(to: 2)
        network.pass(AcknowledgedMessage.timeout * 2)
        #expect(network.hosts[2].heard.count == 1)
        network.pass(Reassembly.timeout)
        #expect(fragmentsSent == 67 + AcknowledgedMessage.unansweredMax)
        #expect(network.hosts[0].sessions.acknowledgedMessages.isEmpty)
    }

    @Test("a newer message replaces one that waits, but not one that is under way")
    mutating func newer() {
        for filler in UInt8(120)...121 {
            for peer in 1...2 { send(to: peer, filler: filler) }
        }
        network.deliver()
        #expect(network.hosts[1].heard.map(\.first) == ["x"])
        #expect(network.hosts[2].heard.map(\.first) == ["y"])
    }
}
