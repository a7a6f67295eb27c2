// SPDX-License-Identifier: Apache-2.0

import Election
import GoldenFile
import Paxos
import Testing
import Wire

@Suite struct PatchTests {
    private static func decree(after base: Decree, _ change: (inout ClusterState) -> Void) -> Decree
    {
        var state = base.state
        state.cluster = base.cluster
        state.slot = base.slot + 1
        state.previous = base.id
        change(&state)
        return Decree(state, digest: ToyDigest.self)
    }

    private static func observer(_ number: Int) -> MemberEntry {
        let key = PublicKey([UInt8(number)] + [UInt8](repeating: 255, count: 31)) ?? .none
        return MemberEntry(
            id: NodeID(name: "m\(number)", key: key),
            role: .observer,
            addresses: ["10.0.1.\(number):7377"]
        )
    }

    private static func cluster(of count: Int) -> Decree {
        decree(after: Sample.genesis) { $0.members += ($0.members.count..<count).map(observer) }
    }

    private func envelope(_ body: Message.Body, against base: Decree) -> Envelope {
        let message = Message(cluster: base.cluster, slot: base.slot, body: body)
        var envelope = Envelope(to: Sample.db2, number: 1, message: message)
        envelope.patch = body.decree.map { DecreePatch(from: PatchBase(base), to: $0) }
        return envelope
    }

    private func read(_ bytes: [UInt8], with base: Decree) throws -> DecodedMessage {
        try Message.decode(bytes, bases: [PatchBase(base)], digest: ToyDigest.self)
    }

    @Test("each message with a decree arrives unchanged, in a kind of its own")
    func kinds() throws {
        let base = Self.cluster(of: 5)
        let next = Self.decree(after: base) { $0.members[3].isUp = false }
        let ballot = MessageSample.ballot
        let promise = Promise(
            ballot: ballot,
            slot: next.slot,
            accepted: Proposal(ballot: ballot, value: next)
        )
        let accept = Accept(ballot: ballot, slot: next.slot, value: next)
        let bodies: [Message.Body] = [
            .promise(PromiseReply(promise: promise, writeNumber: 1)),
            .accept(AcceptRequest(accept: accept, sentAt: .zero, lease: .zero)), .decided(next),
        ]
        for (kind, body) in zip(UInt8(19)..., bodies) {
            let sent = envelope(body, against: base)
            #expect(sent.encoded()[1] == kind)
            #expect(try read(sent.encoded(), with: base) == .message(sent.message))
        }
    }

    @Test("a patch has the bytes that the manual describes")
    func layout() {
        let patch = DecreePatch(
            base: 7,
            result: Sample.next.id,
            steps: [.copy(258..<262), .insert([9])]
        )
        let (slot, steps): ([UInt8], [UInt8]) = (
            [0, 0, 0, 0, 0, 0, 0, 7], [1, 0, 4, 1, 2, 2, 0, 1, 9]
        )
        #expect(patch.encoded == slot + Sample.next.id.bytes + steps)
    }

    @Test("a label takes few bytes in a cluster of any size", arguments: [5, 50, 200])
    func label(members: Int) {
        let base = Self.cluster(of: members)
        let next = Self.decree(after: base) {
            $0.members[3].labels = [Label(key: "zone", value: "b")]
        }
        #expect(envelope(.decided(next), against: base).encoded().count < 160)
    }

    @Test("a patch spans several decrees with any changes of the members")
    func changes() throws {
        var random = SplitMix64(seed: firstSeed)
        var decrees = [Self.cluster(of: 20)]
        for number in 20..<80 {
            let next = Self.decree(after: decrees[decrees.count - 1]) { state in
                let index = 3 + Int(random.below(17))
                switch random.below(4) {
                case 0: state.members[index].isUp.toggle()
                case 1: state.members[index].labels = [Label(key: "k", value: "\(random.next())")]
                case 2: state.members.swapAt(index, 3)
                default:
                    state.members.remove(at: index)
                    state.members.append(Self.observer(number))
                }
            }
            let base = decrees[max(0, decrees.count - 1 - Int(random.below(4)))]
            let sent = envelope(.decided(next), against: base)
            #expect(sent.encoded().count < next.bytes.count / 2)
            #expect(try read(sent.encoded(), with: base) == .message(sent.message))
            decrees.append(next)
        }
    }

    @Test("another base, or a damaged patch, never gives another decree")
    func unusable() throws {
        let base = Self.cluster(of: 6)
        let next = Self.decree(after: base) { $0.members[3].isUp = false }
        let bytes = envelope(.decided(next), against: base).encoded()
        let unusable = DecodedMessage.unusablePatch(
            UnusablePatch(cluster: base.cluster, base: base.slot)
        )
        for other in [Sample.genesis, Self.cluster(of: 5), Self.cluster(of: 7)] {
            #expect(try read(bytes, with: other) == unusable)
        }
        for index in bytes.indices {
            for bit in 0..<8 {
                var damaged = bytes
                damaged[index] ^= 1 << bit
                guard case .message(let message)? = try? read(damaged, with: base) else { continue }
                #expect(message.body == .decided(next))
            }
        }
    }

    @Test("a patch cannot expand beyond the longest decree")
    func limit() {
        let base = Self.cluster(of: 50)
        let result = ToyDigest.digest(Array(repeatElement(base.bytes[..<1000], count: 66).joined()))
        var sent = envelope(.decided(base), against: base)
        sent.patch = DecreePatch(
            base: base.slot,
            result: result,
            steps: Array(repeating: .copy(0..<1000), count: 66)
        )
        #expect(sent.patch?.apply(to: base.bytes, digest: ToyDigest.self) == nil)
        #expect(throws: WireError.fields(.length(tag: 18))) { try read(sent.encoded(), with: base) }
    }
}
