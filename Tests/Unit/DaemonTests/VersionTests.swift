// SPDX-License-Identifier: Apache-2.0

import ElectTypes
import Control
import Election
import ForkIsolation
import Linux
import Testing

@testable import Daemon

@Suite("releases with different protocol versions", .closesDescriptors)
struct VersionTests {
    /// A cluster of one, and a host that wants to join it.
    private func hosts(
        _ cluster: ClosedRange<UInt8>,
        _ joiner: ClosedRange<UInt8>
    ) throws -> (cluster: NodeUnderTest, joiner: NodeUnderTest) {
        let cluster = try NodeUnderTest(versions: cluster)
        while cluster.node.leader(at: .now()).role != .leader { try cluster.turn() }
        let addresses = cluster.node.network.listening
        return (cluster, try NodeUnderTest("db2", versions: joiner, join: addresses))
    }

    /// Runs both hosts until the condition is true.
    private func play(
        _ cluster: NodeUnderTest,
        _ joiner: NodeUnderTest,
        until isSo: () throws -> Bool
    ) throws {
        let patience = Instant.now() + .milliseconds(60_000)
        while try !isSo() {
            guard Instant.now() < patience else {
                let said = try (cluster.journal(), joiner.journal())
                Issue.record("the condition is still false:\n\(said.0)\n\(said.1)")
                return
            }
            try cluster.turn(limit: .milliseconds(2))
            try joiner.turn(limit: .milliseconds(2))
        }
    }

    @Test(
        "without a common version both hosts say so, and the new one does not join",
        arguments: [(1...1, 2...3), (3...4, 1...2)] as [(ClosedRange<UInt8>, ClosedRange<UInt8>)]
    )
    func disjoint(own: ClosedRange<UInt8>, other: ClosedRange<UInt8>) throws {
        let (cluster, joiner) = try hosts(own, other)
        let end = "there is no common version; install the same release on both hosts"
        func text(_ range: ClosedRange<UInt8>) -> String {
            "\(range.lowerBound) to \(range.upperBound)"
        }
        let ofJoiner =
            "db2 supports protocol versions \(text(other)), this host \(text(own)): \(end)"
        let ofCluster =
            "db1 supports protocol versions \(text(own)), this host \(text(other)): \(end)"
        try play(cluster, joiner) {
            try cluster.journal().contains(ofJoiner) && joiner.journal().contains(ofCluster)
        }
        let epoch = cluster.node.leader(at: .now()).epoch
        let until = Instant.now() + .milliseconds(1500)
        try play(cluster, joiner) { Instant.now() > until }
        #expect(cluster.node.leader(at: .now()).role == .leader)
        #expect(cluster.node.leader(at: .now()).epoch == epoch)
        #expect(cluster.node.status(at: .now()).members.map(\.name) == ["db1"])
        #expect(joiner.node.status(at: .now()).members.isEmpty)
        #expect(try cluster.journal().components(ofJoiner) == 1, "reported once")
    }

    @Test("a newer release joins an older cluster and uses its version")
    func newer() throws {
        let (cluster, joiner) = try hosts(1...1, 1...3)
        try play(cluster, joiner) {
            joiner.node.status(at: .now()).members.map(\.name) == ["db1", "db2"]
        }
        #expect(try !cluster.journal().contains("protocol version"))
    }

    @Test("a release without the agreed version is refused, and can read the reason")
    func behind() throws {
        let (cluster, joiner) = try hosts(1...2, 1...1)
        cluster.node.ask(.command(Ask(id: RequestID(1), command: .settings([.protocolVersion: 2]))))
        // A host that asks before this is decided would join, without a vote.
        func isRaised() -> Bool {
            let decree = cluster.node.replica.view(at: .now()).decree
            return decree?.state.settings.protocolVersion == 2
        }
        while !isRaised() { try cluster.turn() }
        let sentence =
            "db2 supports protocol versions 1 to 1, this cluster speaks 2; install a release that "
            + "speaks it"
        try play(cluster, joiner) {
            try cluster.journal().contains(sentence) && joiner.journal().contains(sentence)
        }
        #expect(cluster.node.status(at: .now()).members.map(\.name) == ["db1"])
    }
}

extension String {
    /// The number of times that `part` occurs.
    fileprivate func components(_ part: String) -> Int {
        var count = 0
        var rest = self[...]
        while let range = rest.firstRange(of: part) {
            count += 1
            rest = rest[range.upperBound...]
        }
        return count
    }
}
