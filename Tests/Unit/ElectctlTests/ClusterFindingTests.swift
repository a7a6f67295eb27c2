// SPDX-License-Identifier: Apache-2.0

import Control
import FakeElectd
import Testing

@testable import electctl

@Suite("the doctor and a second or useless cluster")
struct ClusterFindingTests {
    private var status = Samples.status(Samples.answer())

    init() {
        for index in status.members.indices {
            status.members[index].role = .voter
            status.members[index].priority = 100
            status.members[index].drained = false
        }
    }

    @Test("a member in another cluster is a fault, with a leader and without one")
    mutating func split() {
        #expect(examine(clusterOf: status, nil).isEmpty)
        status.inOtherCluster = ["db3"]
        #expect(examine(clusterOf: status, nil).map(\.isFault) == [true])
        status.answer.role = .unsure
        #expect(examine(clusterOf: status, nil) == [.split(["db3"])])
    }

    @Test("fewer than three voters, or one host that may lead, cannot fail over")
    mutating func noFailover() {
        for index in status.members.indices.dropFirst() { status.members[index].drained = true }
        let alone = examine(clusterOf: status, nil)
        #expect(alone.map(\.message) == ["the cluster cannot fail over: only one host may lead"])
        #expect(alone.map(\.isFault) == [false])
        status.members[1].drained = false
        #expect(examine(clusterOf: status, nil).isEmpty)
        status.quorum.voters = 2
        #expect(examine(clusterOf: status, nil) == [.noFailover(voters: 2)])
    }
}
