// SPDX-License-Identifier: Apache-2.0

import Election
import GoldenFile
import LongTests
import Testing
import Wire

/// Damaged messages. None of them may trap, and a message that can still be decoded must also be
/// possible to encode.
@Suite struct DamageTests {
    /// Decodes bytes. If they are a message, encodes it and decodes it again.
    private func takeIn(_ bytes: [UInt8]) {
        guard let arrival = try? Message.decode(bytes, digest: ToyDigest.self) else { return }
        guard case .message(let message) = arrival else { return }
        #expect(throws: Never.self) {
            let again = try Message.decode(message.encoded, digest: ToyDigest.self)
            #expect(again == .message(message), "\(hex(bytes))")
        }
    }

    @Test("a truncated message is rejected", arguments: MessageSample.all)
    func truncated(sample: MessageSample) {
        let bytes = sample.message.encoded
        for length in bytes.indices {
            let error: WireError = length == 0 ? .empty : .fields(.truncated)
            #expect(throws: error) {
                try Message.decode(Array(bytes.prefix(length)), digest: ToyDigest.self)
            }
        }
    }

    @Test("a message with one wrong bit does no harm", .long, arguments: MessageSample.all)
    func bitFlips(sample: MessageSample) {
        let bytes = sample.message.encoded
        for index in bytes.indices {
            for bit in 0..<8 {
                var damaged = bytes
                damaged[index] ^= 1 << bit
                takeIn(damaged)
            }
        }
    }

    @Test("random bytes, and messages with random bytes, do no harm")
    func random() {
        var chance = SplitMix64(seed: firstSeed)
        for _ in 0..<2000 {
            let count = Int(chance.below(200))
            takeIn([1] + (0..<count).map { _ in UInt8(truncatingIfNeeded: chance.next()) })
        }
        for _ in 0..<4000 {
            let samples = MessageSample.all
            var bytes = samples[Int(chance.below(UInt64(samples.count)))].message.encoded
            for _ in 0...chance.below(4) {
                let index = Int(chance.below(UInt64(bytes.count)))
                bytes[index] = UInt8(truncatingIfNeeded: chance.next())
            }
            takeIn(bytes)
        }
    }

    @Test("an unknown field is skipped", arguments: MessageSample.all)
    func unknownFields(sample: MessageSample) throws {
        // Tag 9 comes between the header and the fields of the kind, and 250 after all of them.
        for tag: UInt8 in [9, 250] {
            let bytes = Row(sample.message.encoded).adding(tag, [1, 2, 3])
            let arrival = try Message.decode(bytes, digest: ToyDigest.self)
            #expect(arrival == .message(sample.message))
        }
    }

    @Test("an unknown kind is returned, so that it can be counted")
    func unknownKind() throws {
        for kind in UInt8(24)...255 {
            let bytes = [1, kind, 0, 4, 9, 0, 1, 7]
            let arrival = try Message.decode(bytes, digest: ToyDigest.self)
            #expect(arrival == .unknownKind(kind))
        }
    }
}
