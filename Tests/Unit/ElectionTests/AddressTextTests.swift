// SPDX-License-Identifier: Apache-2.0

import GoldenFile
import Paxos
import Testing

@testable import Election
@testable import Scenarios

/// The other host may run a release that does not check the zone of an address.
@Suite("addresses with other text in them") struct AddressTextTests {
    private let stage = Stage()
    private let bad = "[fe80::1%a\nB=c]:7377"

    private var addresses: [String] {
        stage["n1"].record.decided?.state.members.flatMap(\.allAddresses) ?? []
    }

    @Test("a host with such an address may not join") func join() {
        stage.run("cluster n1 n2 n3", "spare n9")
        stage["n9"].member.addresses = [bad]
        stage.run("start n9", "advance 1s")
        let reason =
            "n9 has the invalid address '[fe80::1%a<U+000A>B=c]:7377'; give it another one"
        #expect(stage.tells(reason))
        #expect(!addresses.contains(bad))
    }

    @Test("the leader does not move to such an address", arguments: [true, false])
    func move(isBad: Bool) {
        let address = isBad ? bad : "[fe80::1%2]:7377"
        stage.run("cluster n1 n2 n3")
        stage.step(stage["n2"], .located(stage["n1"].member.id, address: address))
        stage.run("advance 1s")
        #expect(addresses.contains(address) == !isBad)
    }

    @Test("a stored decree with such an address still opens") func stored() throws {
        stage.run("cluster n1 n2 n3")
        let id = stage["n1"].member.id
        let members = [MemberEntry(id: id, addresses: [bad])]
        let decree = LoneHost.decree(1, leader: id, epoch: 1, members: members)
        let read = try Decree(decoding: decree.bytes, digest: ToyDigest.self)
        #expect(read.state.members == members)
    }
}
