// SPDX-License-Identifier: Apache-2.0

import GoldenFile
import Paxos
import Testing

@testable import Election

@Suite("the addresses that a host connects to")
struct ContactAddressTests {
    private let list = InitialList(
        ["n1", "n2", "n3"].map { .init(name: $0, addresses: ["\($0):7377", "10.0.0.9:1"]) }
    )
    private let decree = LoneHost.decree(
        5,
        leader: ThreeVoters.n1,
        epoch: 3,
        members: ThreeVoters.nodes.prefix(3).enumerated().map { index, node in
            MemberEntry(id: node, addresses: ["10.0.0.\(index + 1):7377"])
        }
    )

    @Test("a founder connects to the other founders, whose keys it does not know, and to Join=")
    func founder() {
        let all = Contact.all(
            decree: nil,
            isLed: false,
            origin: .bootstrap(list),
            join: ["n1:7377", "n2:7377", "10.0.0.7:7377"],
            me: ThreeVoters.n2
        )
        #expect(
            all == [
                Contact(node: nil, addresses: ["n1:7377", "10.0.0.9:1"]),
                Contact(node: nil, addresses: ["n3:7377", "10.0.0.9:1"]),
                Contact(node: nil, addresses: ["10.0.0.7:7377"]),
            ]
        )
    }

    @Test("a joining host connects to each address of Join=")
    func joining() {
        let join = ["10.0.0.7:7377", "10.0.0.8:7377"]
        let all = Contact.all(
            decree: nil,
            isLed: false,
            origin: .join,
            join: join,
            me: ThreeVoters.n2
        )
        #expect(all == join.map { Contact(node: nil, addresses: [$0]) })
    }

    @Test("a host that is not in its decree connects to the members and to Join=")
    func stranger() {
        let all = Contact.all(
            decree: decree,
            isLed: true,
            origin: .join,
            join: ["10.0.0.7:7377"],
            me: ThreeVoters.n4
        )
        #expect(all.map(\.node) == [ThreeVoters.n1, ThreeVoters.n2, ThreeVoters.n3, nil])
        #expect(all.last?.addresses == ["10.0.0.7:7377"])
    }

    private let others = [
        Contact(node: ThreeVoters.n1, addresses: ["10.0.0.1:7377"]),
        Contact(node: ThreeVoters.n3, addresses: ["10.0.0.3:7377"]),
    ]

    private func contacts(isLed: Bool, join: [String]) -> [Contact] {
        Contact.all(
            decree: decree,
            isLed: isLed,
            origin: .bootstrap(list),
            join: join,
            me: ThreeVoters.n2
        )
    }

    @Test("a member with a leader connects to the other members only")
    func member() {
        #expect(contacts(isLed: true, join: ["10.0.0.7:7377"]) == others)
    }

    @Test("a member without a leader also connects to Join=, because the others may have moved")
    func leaderless() {
        let elsewhere = Contact(node: nil, addresses: ["10.0.0.7:7377"])
        #expect(contacts(isLed: false, join: ["10.0.0.7:7377"]) == others + [elsewhere])
    }

    @Test("an address of Join= that a member has is used once")
    func known() {
        let join = ["10.0.0.1:7377", "10.0.0.2:7377"]
        #expect(contacts(isLed: false, join: join) == others)
    }
}
