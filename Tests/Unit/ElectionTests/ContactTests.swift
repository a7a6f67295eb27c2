// SPDX-License-Identifier: Apache-2.0

import GoldenFile
import Paxos
import Testing

@testable import Election

@Suite struct ContactTests {
    private static let nodes = ThreeVoters.nodes
    /// n1 votes, n2 and n3 are observers, and n4 is not a member.
    private let decree = LoneHost.decree(
        5,
        leader: nodes[0],
        epoch: 3,
        members: nodes.prefix(3).map {
            MemberEntry(
                id: $0,
                role: $0 == nodes[0] ? .voter : .observer,
                addresses: ["\($0.name):1"]
            )
        }
    )

    private func connected(
        by host: Int,
        isLed: Bool = true,
        needsAll: Bool = false,
        join: [String] = []
    ) -> [String] {
        Contact.all(
            decree: decree,
            isLed: isLed,
            needsAll: needsAll,
            origin: .join,
            join: join,
            me: Self.nodes[host]
        )
        .filter { !$0.isOnDemand }.compactMap { $0.node?.name }
    }

    @Test("hosts without a vote connect to each other only for a reason")
    func onDemand() {
        #expect(connected(by: 0) == ["n2", "n3"])
        #expect(connected(by: 1, join: ["n3:1"]) == ["n1"])
        #expect(connected(by: 3, isLed: false) == ["n1"])
        #expect(connected(by: 1, needsAll: true) == ["n1", "n3"])
        #expect(connected(by: 1, isLed: false, join: ["n3:1"]) == ["n1", "n3"])
    }

    @Test("a joining host that hears no voter asks the observers")
    func votersAreGone() {
        let record = Record(id: RecordID(9), node: ThreeVoters.n4, origin: .join, decided: decree)
        var host = LoneHost(record, disk: .quick)
        host.pass(.seconds(5))
        #expect(Set(host.sent.filter(\.message.body.isCanvass).map(\.to.name)) == ["n2", "n3"])
    }

    @Test("observers without a leader do not all ask the same observer")
    func spread() {
        let members = Self.nodes.map {
            MemberEntry(id: $0, role: $0 == Self.nodes[0] ? .voter : .observer)
        }
        let decree = LoneHost.decree(5, leader: Self.nodes[0], epoch: 3, members: members)
        let askedFirst = Self.nodes.dropFirst().compactMap { node in
            let record = Record(id: RecordID(9), node: node, origin: .join, decided: decree)
            var host = LoneHost(record, disk: .quick)
            host.pass(.seconds(5))
            return host.sent.first { $0.message.body.isCanvass && $0.to != Self.nodes[0] }?.to.name
        }
        #expect(askedFirst.sorted() == ["n2", "n3", "n4"])
    }

    @Test("a Hello has only the write number of its receiver")
    func hello() {
        let hello = ThreeVoters.candidate().replica.hello(to: ThreeVoters.n3)
        #expect(hello.heard.map(\.node) == [ThreeVoters.n3])
    }
}
