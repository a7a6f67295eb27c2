// SPDX-License-Identifier: Apache-2.0

import Election
import GoldenFile
import JobTypes
import Paxos
import Testing
import Wire

/// Each invalid value has an error that names the field.
@Suite struct BoundsTests {
    private func sample(_ name: String) throws -> Row {
        let sample = try #require(MessageSample.all.first { $0.name == name })
        return Row(sample.message.encoded)
    }

    private func expect(_ bytes: [UInt8], is error: WireError) {
        #expect(throws: error) { try Message.decode(bytes, digest: ToyDigest.self) }
    }

    private func body(_ bytes: [UInt8]) throws -> Message.Body? {
        guard case .message(let message) = try Message.decode(bytes, digest: ToyDigest.self) else {
            return nil
        }
        return message.body
    }

    private func word(_ value: UInt64) -> [UInt8] {
        (0..<8).map { UInt8(truncatingIfNeeded: value >> (56 - 8 * $0)) }
    }

    @Test("rounds, slots, write numbers and times of 2⁶¹ and more are refused (R3, ballots)")
    func numbers() throws {
        let heartbeat = try sample("heartbeat")
        let owner = [UInt8](repeating: 0xA1, count: 32) + Array("db1".utf8)
        for value in [1 << 61, 1 << 62, UInt64.max] {
            let ballot = heartbeat.replacing(16, word(value) + owner)
            expect(ballot, is: .fields(.value(tag: 16)))
            expect(heartbeat.replacing(2, word(value)), is: .fields(.value(tag: 2)))
            expect(heartbeat.replacing(17, word(value)), is: .fields(.value(tag: 17)))
            expect(heartbeat.replacing(21, word(value)), is: .fields(.value(tag: 21)))
            expect(try sample("ack").replacing(26, word(value)), is: .fields(.value(tag: 26)))
        }
        let last = heartbeat.replacing(16, word(1 << 61 - 1) + owner)
        #expect(throws: Never.self) { try Message.decode(last, digest: ToyDigest.self) }
    }

    @Test("a lease of more than two minutes is refused, one of two minutes is not")
    func spans() throws {
        let heartbeat = try sample("heartbeat")
        let limit: UInt64 = 120_000_000_000
        for tag: UInt8 in [22, 23] {
            let longer = heartbeat.replacing(tag, word(limit + 1))
            expect(longer, is: .fields(.value(tag: tag)))
            #expect(throws: Never.self) {
                try Message.decode(
                    heartbeat.replacing(tag, word(limit)),
                    digest: ToyDigest.self
                )
            }
        }
        expect(
            try sample("refuse").replacing(24, word(limit + 1)),
            is: .fields(.value(tag: 24))
        )
    }

    @Test("a request needs a ballot, and ballot zero has no owner")
    func zeroBallot() throws {
        let nobody = word(0) + [UInt8](repeating: 0, count: 32)
        for name in ["prepare", "promise", "accept", "accepted", "heartbeat", "ack", "release"] {
            expect(try sample(name).replacing(16, nobody), is: .fields(.value(tag: 16)))
        }
        let roundless = word(0) + [UInt8](repeating: 0xB2, count: 32) + Array("db2".utf8)
        expect(try sample("refuse").replacing(27, roundless), is: .fields(.value(tag: 27)))
        let ownerless = word(1) + [UInt8](repeating: 0, count: 32)
        expect(try sample("refuse").replacing(27, ownerless), is: .fields(.value(tag: 27)))
    }

    @Test("a missing field is an error", arguments: MessageSample.all)
    func missing(sample: MessageSample) {
        let row = Row(sample.message.encoded)
        // These fields are optional.
        let optional: Set<UInt8> = [
            1, 4, 30, 31, 32, 34, 35, 36, 39, 47, 48, 51, 53, 54, 55, 56, 57, 58, 59, 60, 61, 64,
            65,
            66, 67, 71, 75, 83, 84, 85, 86, 87, 92, 93, 94, 96, 97, 98, 99, 100,
        ]
        for (tag, _) in row.fields where !optional.contains(tag) {
            let isAccepted = sample.name == "promise-accepted" && tag == 18
            if isAccepted || (sample.name == "heartbeat-decree" && tag == 19) { continue }
            expect(row.removing(tag), is: .fields(.missing(tag: tag)))
        }
    }

    @Test(
        "a message without all four abilities never reaches the replica",
        arguments: MessageSample.all
    )
    func outdated(sample: MessageSample) throws {
        let row = Row(sample.message.encoded)
        expect(row.removing(4), is: .fields(.missing(tag: 4)))
        for abilities: UInt8 in [7, 11, 13, 14] {
            expect(row.replacing(4, [abilities]), is: .fields(.value(tag: 4)))
        }
        let later = try Message.decode(row.replacing(4, [255]), digest: ToyDigest.self)
        #expect(later == .message(sample.message))
    }

    @Test("the code of a job's reason decides, and a cause of a later release is shown as its text")
    func reasonCode() throws {
        func reason(_ fields: [(UInt8, String)]) throws -> JobReason? {
            var job = Row([1, 0, 0, 0])
            job.fields =
                [(2, [UInt8](repeating: 0, count: 8))] + fields.map { ($0, Array($1.utf8)) }
            let bytes = try sample("heartbeat-job").replacing(66, Array(job.bytes.dropFirst(4)))
            guard case .heartbeat(let heartbeat) = try body(bytes) else { return nil }
            return heartbeat.hints.job?.reason
        }
        #expect(try reason([(7, "frozen"), (8, "reworded")]) == JobReason(.frozen))
        #expect(try reason([(7, "too-hot"), (8, "it is hot")]) == JobReason(.other("it is hot")))
    }

    @Test("the longest inventory fits into a message, and a longer one is refused")
    func inventory() throws {
        func encoded(_ count: Int, ofLength length: Int) -> [UInt8] {
            var update = InventoryUpdate(run: 1, topic: .timers, version: 1)
            update.items = Array(
                repeating: .init(String(repeating: "a", count: length), time: 1),
                count: count
            )
            return Message(cluster: nil, slot: 1, body: .inventory(update)).encoded
        }
        #expect(try body(encoded(64, ofLength: 255)) != nil)
        expect(encoded(65, ofLength: 1), is: .fields(.length(tag: 92)))
        expect(encoded(1, ofLength: 256), is: .fields(.length(tag: 1)))
    }

    @Test("an absurd time in a unit report neither traps the sender nor spoils the message")
    func absurdTime() throws {
        var update = InventoryUpdate(run: 1, topic: .timers, version: 1)
        update.items = [.init("backup.timer", time: UInt64.max)]
        let bytes = Message(cluster: nil, slot: 1, body: .inventory(update)).encoded
        #expect(try body(bytes) != nil)
    }

    @Test("a repeated field is an error")
    func twice() throws {
        let ack = try sample("ack")
        expect(ack.adding(25, word(1)), is: .fields(.disorder(tag: 25)))
        expect(ack.adding(2, word(1)), is: .fields(.disorder(tag: 2)))
    }

    @Test("an accepted decree must be of the promised slot and of no higher ballot")
    func acceptance() throws {
        let promise = try sample("promise-accepted")
        expect(promise.replacing(17, word(3)), is: .fields(.value(tag: 18)))
        let higher = word(4) + [UInt8](repeating: 0xB2, count: 32) + Array("db2".utf8)
        expect(promise.replacing(20, higher), is: .fields(.value(tag: 20)))
    }

    @Test("an invalid decree is rejected with its reason")
    func decree() throws {
        let twins = Sample.next.bytes.map { $0 == 0xB2 ? 0xA1 : $0 }
        let error = try #require(throws: WireError.self) {
            try Message.decode(try sample("decided").replacing(18, twins), digest: ToyDigest.self)
        }
        #expect("\(error)" == "a message with a decree in which db2 and db1 have the same key")
    }

    @Test("lists end at 200 members, tables are whole, flags are 0 or 1")
    func lists() throws {
        let heartbeat = try sample("heartbeat")
        expect(heartbeat.replacing(35, [0]), is: .fields(.length(tag: 35)))
        let table = [UInt8](repeating: 0, count: 8 * 201)
        expect(heartbeat.replacing(35, table), is: .fields(.length(tag: 35)))

        let owner = [UInt8](repeating: 0xA1, count: 32) + Array("db1".utf8)
        var prepare = try sample("prepare-genesis")
        prepare.fields += Array(repeating: (31, owner), count: 198)
        #expect(throws: Never.self) { try Message.decode(prepare.bytes, digest: ToyDigest.self) }
        prepare.fields.append((31, owner))
        expect(prepare.bytes, is: .fields(.length(tag: 31)))

        expect(try sample("canvass-reply").replacing(28, [2]), is: .fields(.value(tag: 28)))
        expect(try sample("refuse").replacing(29, [0]), is: .fields(.value(tag: 29)))
        expect(try sample("hello").replacing(3, [2, 1]), is: .fields(.value(tag: 3)))
    }

    @Test("text from a peer becomes one line, and a founder's name must be valid")
    func text() throws {
        let forged = Array("db4 was\nnot\r\u{1B}[2J an\u{2028}nounced".utf8)
        let refused = try sample("join-refused").replacing(42, forged)
        let line = "db4 was not  [2J an nounced"
        #expect(try body(refused) == .joinAnswer(.refused(line)))
        let answered = try sample("answer-refused").replacing(42, forged)
        let answer = AskAnswer(id: RequestID(0x7E57), outcome: .refused(line))
        #expect(try body(answered) == Message.Body.answer(answer).withTicket)
        let names = try sample("canvass-genesis").replacing(53, Array("db1\n<3>".utf8))
        expect(names, is: .fields(.value(tag: 53)))
    }

    @Test("a change with an unknown field is rejected")
    func halfACommand() throws {
        for name in ["ask-set", "ask-set-settings"] {
            var ask = try sample(name)
            let index = try #require(ask.fields.firstIndex { $0.tag == 45 })
            ask.fields[index].value += [200, 0, 1, 1]
            expect(ask.bytes, is: .fields(.value(tag: 45)))
        }
    }

    @Test("the largest possible decree fits into every message that has a decree")
    func largest() throws {
        let decree = Sample.largest
        #expect(decree.bytes.count == Decree.lengthLimit)
        let owner = node(String(repeating: "n", count: NodeID.nameLimit), 0xEE)
        let ballot = Ballot(round: 1 << 61 - 1, owner: owner)
        let promise = Promise(
            ballot: ballot,
            slot: decree.slot,
            accepted: Proposal(ballot: ballot, value: decree)
        )
        let message = Message(
            cluster: decree.cluster,
            slot: 1,
            body: .promise(PromiseReply(promise: promise, writeNumber: 1))
        )
        #expect(message.encoded.count <= Message.lengthLimit)
        let arrival = try Message.decode(message.encoded, digest: ToyDigest.self)
        #expect(arrival == .message(message))
    }
}

/// The descriptions of errors, which operators read in the journal.
@Suite struct SentenceTests {
    private func sentence(_ bytes: [UInt8]) -> String? {
        do {
            _ = try Message.decode(bytes, digest: ToyDigest.self)
            return nil
        } catch {
            return "\(error)"
        }
    }

    @Test("an unknown version is reported with what to do")
    func version() {
        #expect(
            sentence([2, 8, 0, 0])
                == "a message in version 2 of the protocol: this host speaks 1 to 1; "
                + "install the same release on both hosts"
        )
    }

    @Test("too many bytes, no bytes and too few bytes are different errors")
    func lengths() {
        let endless = [UInt8](repeating: 1, count: Message.lengthLimit + 1)
        #expect(
            sentence(endless) == "a message of 65537 bytes: the limit is 65536"
        )
        #expect(sentence([]) == "a message of no bytes")
        #expect(sentence([1, 8, 0]) == "a message whose last field is cut off")
        #expect(sentence([1, 200, 0, 0, 1]) == "a message with bytes after its end")
        #expect(sentence([1, 8, 0, 0]) == "a message whose field 2 is missing")
    }
}
