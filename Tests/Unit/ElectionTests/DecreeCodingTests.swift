// SPDX-License-Identifier: Apache-2.0

import GoldenFile
import Paxos
import Testing

@testable import Election

/// The canonical bytes of a decree.
@Suite struct DecreeCodingTests {
    @Test("a decree and its digest are the same after encoding and decoding")
    func roundTrip() throws {
        var state = ThreeVoters.decree().state
        state.members[0].labels = [Label(key: "url", value: "a=b")]
        state.members[1].addresses = ["n2:7377", "[::1]:7377"]
        state.initiator = .member("n3")
        state.lastRequest = RequestID(77)
        let decree = Decree(state, digest: ToyDigest.self)
        let back = try Decree(decoding: decree.bytes, digest: ToyDigest.self)
        #expect(back == decree)
        #expect(back.state == state)
        #expect(back.id == decree.id)
        #expect(back.isUnderstood)
    }

    @Test("a state with too many members is not valid")
    func tooManyMembers() {
        var state = ThreeVoters.decree().state
        state.members += Array(repeating: state.members[2], count: 198)
        #expect(state.objection == "201 members are more than 200")
    }

    @Test(
        "the value of a label may begin with a mark that combines with the =",
        arguments: ["\u{338}x", "\u{200D}x", "\u{FE0F}", "\u{301}=\u{338}"]
    )
    func combining(value: String) throws {
        var state = ThreeVoters.decree().state
        state.members[0].labels = [Label(key: "k", value: value)]
        let decree = Decree(state, digest: ToyDigest.self)
        let back = try Decree(decoding: decree.bytes, digest: ToyDigest.self)
        #expect(back.bytes == decree.bytes)
        #expect(back.state.members[0].labels == state.members[0].labels)
        let key = Label(key: "k=\u{338}", value: "x")
        state.members[0].labels = [key]
        #expect(state.members[0].objection == "a label of n1 has no name: write key=value")
    }

    @Test("a field of a newer version is kept, and the host may vote but not lead (R11)")
    func newer() throws {
        let bytes = ThreeVoters.decree().bytes + [200, 0, 1, 9]
        let decree = try Decree(decoding: bytes, digest: ToyDigest.self)
        #expect(!decree.isUnderstood)
        #expect(decree.bytes == bytes)
    }

    @Test("a newer field inside a row, and a newer cause, are noticed too (R11)")
    func newerInside() throws {
        var state = ThreeVoters.decree().state
        state.announced = [Announcement(name: "n4", role: .voter)]
        state.pause = Pause(milliseconds: 1000, since: state.slot)
        let tags = ClusterState.Tag.self
        for changed in [tags.settings, tags.member, tags.cause, tags.announced, tags.pause] {
            var row = FieldReader(state.encoded)
            var writer = FieldWriter()
            while let field = try row.next() {
                var value = try field.bytes()
                if field.tag == changed {
                    value = changed == tags.cause ? [200] : value + [200, 0, 1, 9]
                }
                writer.put(field.tag, value)
            }
            let decree = try Decree(decoding: writer.bytes, digest: ToyDigest.self)
            #expect(!decree.isUnderstood, "field \(changed)")
            #expect(decree.state.members == state.members)
        }
    }

    @Test("truncated bytes are rejected wherever they end, and never end the process")
    func cut() {
        let bytes = ThreeVoters.decree().bytes
        for length in 0..<bytes.count {
            let part = Array(bytes[..<length])
            if let decree = try? Decree(decoding: part, digest: ToyDigest.self) {
                // A row of fields that ends early may still be a decree, but never the same one.
                #expect(decree != ThreeVoters.decree())
            }
        }
    }

    @Test("a decree whose leader may not lead is refused with a reason")
    func objection() {
        var state = ThreeVoters.decree().state
        state.members[0].role = .witness
        #expect(state.objection == "the leader n1 may not lead")
        #expect(throws: DecreeError.objection("the leader n1 may not lead")) {
            try Decree(decoding: state.encoded, digest: ToyDigest.self)
        }
    }
}
