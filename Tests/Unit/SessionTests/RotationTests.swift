// SPDX-License-Identifier: Apache-2.0

// A cluster key can be changed host by host while the cluster runs. Hosts in adjacent steps of this
// change must always be able to start a session.

import ElectTypes
import LongTests
import Paxos
import Testing

@testable import Session

@Suite("The cluster key is changed")
struct RotationTests {
    static let old = SessionNetwork.clusterKey(1)
    static let new = SessionNetwork.clusterKey(2)

    private func ring(_ keys: ClusterKey...) throws -> KeyRing { try #require(KeyRing(keys)) }

    @Test("hosts in adjacent steps of a rotation can start a session")
    func neighbours() throws {
        let steps = [
            try ring(Self.old), try ring(Self.old, Self.new), try ring(Self.new, Self.old),
            try ring(Self.new),
        ]
        for (earlier, later) in zip(steps, steps.dropFirst()) {
            for first in 0...1 {
                var town = SessionNetwork()
                town.add("alpha", ring: earlier)
                town.add("beta", ring: later)
                town.begin(first, with: 1 - first)
                town.deliver()
                #expect(town.hosts.map(\.established.count) == [1, 1])
            }
        }
    }

    @Test("a host with only the old key and one with only the new key cannot start a session")
    func ends() throws {
        var town = SessionNetwork()
        town.add("alpha", ring: try ring(Self.old))
        town.add("beta", ring: try ring(Self.new))
        town.begin(0, with: 1)
        town.deliver()
        #expect(town.hosts.map(\.established.count) == [0, 0])
    }

    /// Four members with the old key and a session with each other.
    private func members(_ names: [String] = ["alpha", "beta", "gamma", "delta"]) throws
        -> SessionNetwork
    {
        var town = SessionNetwork()
        for name in names { town.add(name, ring: try ring(Self.old), keepsSeveralKeys: true) }
        town.introduceAll()
        for one in names.indices {
            for other in 0..<one { town.begin(one, with: other) }
        }
        town.deliver()
        return town
    }

    /// Whether a message from each member reaches all others now.
    private func allHear(_ town: inout SessionNetwork) -> Bool {
        for host in town.hosts.indices { town.hosts[host].heard = [] }
        for one in town.hosts.indices {
            for other in town.hosts.indices where other != one {
                town.say("\(one)", from: one, to: other)
            }
        }
        town.deliver()
        return town.hosts.allSatisfy { $0.heard.count == town.hosts.count - 1 }
    }

    @Test(
        "members that change the key at different times always keep their sessions",
        .long
    )
    func hoursApart() throws {
        for order in [[0, 1, 2, 3], [2, 0, 3, 1]] {
            var town = try members()
            for (step, host) in order.enumerated() {
                town.replaceRing(of: host, by: try ring(Self.new, Self.old))
                #expect(allHear(&town))
                town.pass(.seconds(7_200))
                #expect(allHear(&town))
                // One of the last two members to change restarts.
                let restarted = order[max(0, step - step % 2)]
                town.restart(restarted)
                town.introduceAll()
                for other in town.hosts.indices where other != restarted {
                    town.begin(restarted, with: other)
                }
                town.pass(.seconds(6))
                #expect(allHear(&town))
                // Members with the new key know which others have it. The others know that a
                // newer key exists.
                for one in town.hosts.indices {
                    for other in town.hosts.indices where other != one {
                        let hasChanged = [one, other].map { order[...step].contains($0) }
                        let seen = town.hosts[one].sessions.keyStatus(of: town.hosts[other].key)
                        #expect(seen?.hasNewest == (hasChanged[1] || !hasChanged[0]))
                        #expect(seen?.isAhead == (hasChanged[1] && !hasChanged[0]))
                        #expect(seen?.keepsSeveral == true)
                    }
                }
            }
            for host in order {
                town.replaceRing(of: host, by: try ring(Self.new))
                #expect(allHear(&town))
                town.pass(.seconds(10))
                #expect(allHear(&town))
            }
        }
    }

    @Test("the members learn that a newer key was taken back")
    func takenBack() throws {
        var town = try members(["alpha", "beta"])
        func standing() -> PeerKeyStatus? {
            town.hosts[1].sessions.keyStatus(of: town.hosts[0].key)
        }
        town.replaceRing(of: 0, by: try ring(Self.new, Self.old))
        town.pass(.seconds(6))
        #expect(standing()?.isAhead == true)
        town.replaceRing(of: 0, by: try ring(Self.old))
        town.pass(.seconds(6))
        #expect(standing() == PeerKeyStatus(hasNewest: true, isAhead: false, keepsSeveral: true))
        #expect(allHear(&town))

        // beta has the newer key too, and alpha takes it back in a restart.
        for host in 0...1 { town.replaceRing(of: host, by: try ring(Self.new, Self.old)) }
        town.pass(.seconds(6))
        #expect(standing()?.hasNewest == true)
        town.hosts[0].sessions.ring = try ring(Self.old)
        town.restart(0)
        town.introduceAll()
        town.begin(0, with: 1)
        town.pass(.seconds(6))
        #expect(standing()?.hasNewest == false)
    }

    @Test("members find each other's new key within a minute after their handshakes were lost")
    func lostHandshakes() throws {
        var town = try members(["alpha", "beta"])
        town.isLost = { _ in true }
        for host in 0...1 { town.replaceRing(of: host, by: try ring(Self.new, Self.old)) }
        town.pass(.seconds(10))
        #expect(town.hosts[0].sessions.keyStatus(of: town.hosts[1].key)?.hasNewest == false)
        town.isLost = { _ in false }
        town.pass(.seconds(60))
        for host in 0...1 {
            let other = town.hosts[1 - host].key
            #expect(town.hosts[host].sessions.keyStatus(of: other)?.hasNewest == true)
        }
    }

    @Test("a member whose release supports only one key is recognised and stays connected")
    func olderRelease() throws {
        var town = try members(["alpha", "beta"])
        town.add("gamma", ring: try ring(Self.old))
        town.introduceAll()
        for host in 0...1 { town.begin(host, with: 2) }
        town.deliver()
        for host in 0...1 { town.replaceRing(of: host, by: try ring(Self.new, Self.old)) }
        town.pass(.seconds(7_200))
        #expect(allHear(&town))
        let standing = town.hosts[0].sessions.keyStatus(of: town.hosts[2].key)
        #expect(standing == PeerKeyStatus(hasNewest: false, isAhead: false, keepsSeveral: false))
    }

    @Test("a session with a removed key is replaced and ends")
    func withdrawn() throws {
        var town = SessionNetwork()
        for name in ["alpha", "beta"] { town.add(name, ring: try ring(Self.old)) }
        town.introduceAll()
        town.begin(0, with: 1)
        town.deliver()
        for keys in [[Self.old, Self.new], [Self.new, Self.old], [Self.new]] {
            for host in 0...1 {
                town.replaceRing(of: host, by: try #require(KeyRing(keys)))
                town.deliver()
            }
            town.pass(.seconds(1))
            town.say("\(keys.count)", from: 0, to: 1)
            town.deliver()
        }
        #expect(town.hosts[1].heard == ["2", "2", "1"])
        town.pass(.seconds(5))
        for host in town.hosts {
            #expect(host.sessions.peers[0].sessions.allSatisfy { $0.clusterKey == Self.new })
            #expect(host.sessions.peers[0].sessions.count == 1)
        }
    }

    @Test("a peer without the new key is disconnected after five seconds")
    func cutOff() throws {
        var town = SessionNetwork()
        for name in ["alpha", "beta"] { town.add(name, ring: try ring(Self.old)) }
        town.introduceAll()
        town.begin(0, with: 1)
        town.deliver()
        town.replaceRing(of: 0, by: try ring(Self.new))
        town.pass(.seconds(5))
        #expect(town.hosts[0].sessions.session(with: town.hosts[1].key) == nil)
        #expect(town.hosts[1].sessions.drops[.badProof] > 0)
    }

    @Test("a ring has one to four keys")
    func sizes() {
        #expect(KeyRing([]) == nil)
        #expect(KeyRing([ClusterKey](repeating: Self.old, count: 4)) != nil)
        #expect(KeyRing([ClusterKey](repeating: Self.old, count: 5)) == nil)
        #expect(ClusterKey(bytes: [UInt8](repeating: 0, count: 31)) == nil)
    }

    @Test("the HMAC detects another key and any changed byte")
    func proof() {
        let old = HandshakeKey(Self.old)
        let new = HandshakeKey(Self.new)
        var datagram = [UInt8](0..<100)
        old.addProof(to: &datagram)
        #expect(datagram.count == 116)
        #expect(old.proves(datagram))
        #expect(!new.proves(datagram))
        for position in datagram.indices {
            var changed = datagram
            changed[position] ^= 1
            #expect(!old.proves(changed))
        }
        for length in 0..<datagram.count { #expect(!old.proves([UInt8](datagram[..<length]))) }
    }

    @Test("two cluster keys are equal only if every byte is")
    func equality() {
        let bytes = [UInt8](repeating: 0xFF, count: ClusterKey.length)
        #expect(ClusterKey(bytes: bytes) == ClusterKey(bytes: bytes))
        for position in bytes.indices {
            var other = bytes
            other[position] ^= 1
            #expect(ClusterKey(bytes: other) != ClusterKey(bytes: bytes))
        }
    }

    @Test("printed keys contain no secret")
    func printing() {
        var random = SeededRandom(seed: 3)
        let pair = StaticKey(using: &random)
        #expect("\(pair)" == "StaticKey")
        #expect("\(Self.old)" == "ClusterKey")
        #expect(StaticKey(bytes: pair.secretBytes)?.publicKey == pair.publicKey)
    }
}
