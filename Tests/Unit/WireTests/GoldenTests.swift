// SPDX-License-Identifier: Apache-2.0

import Election
import GoldenFile
import Testing
import Wire

/// Each message is compared with its golden file. A change of the bytes would break a cluster
/// during an upgrade.
@Suite struct GoldenTests {
    @Test("a message has exactly the bytes of its golden file", arguments: MessageSample.all)
    func encodes(sample: MessageSample) throws {
        let text = Layout.text(of: sample.message.encoded, story: sample.story)
        let golden = try GoldenFile(sample.file).text(rewritten: text)
        #expect(text == golden)
        #expect(GoldenFile.bytes(in: golden) == sample.message.encoded)
    }

    @Test("the bytes of a golden file are exactly its message", arguments: MessageSample.all)
    func decodes(sample: MessageSample) throws {
        let text = Layout.text(of: sample.message.encoded, story: sample.story)
        let golden = try GoldenFile(sample.file).text(rewritten: text)
        let bytes = try #require(GoldenFile.bytes(in: golden))
        let arrival = try Message.decode(bytes, digest: ToyDigest.self)
        #expect(arrival == .message(sample.message))
    }

    @Test("the messages of every version of the protocol are read")
    func everyVersion() throws {
        #expect(try GoldenFile.versions() == GoldenFile.released("protocol"))
        for version in ProtocolVersion.supported {
            let files = try GoldenFile.all(of: version)
            var kinds: Set<UInt8> = []
            for file in files {
                let bytes = try #require(try file.bytes(), "\(file.path)")
                #expect(bytes[0] == version, "\(file.path)")
                switch try Message.decode(bytes, digest: ToyDigest.self) {
                case .unknownKind: Issue.record("\(file.path) is ignored")
                default: break
                }
                kinds.insert(bytes[1])
            }
            #expect(kinds.isSuperset(of: 1...18), "version \(version)")
        }
    }

    @Test("every kind of message has a golden file")
    func complete() {
        let kinds = Set(MessageSample.all.map { $0.message.encoded[1] })
        #expect(kinds == Set(1...16).union([22, 23]))
    }

    @Test("a received decree keeps its bytes, even those of a newer version")
    func newerDecree() throws {
        let bytes = Sample.next.bytes + [250, 0, 2, 7, 7]
        let newer = try Decree(decoding: bytes, digest: ToyDigest.self)
        #expect(!newer.isUnderstood)
        let message = Message(cluster: newer.cluster, slot: 2, body: .decided(newer))
        let arrival = try Message.decode(message.encoded, digest: ToyDigest.self)
        guard case .message(let read) = arrival, case .decided(let decree) = read.body else {
            Issue.record("no decree arrived: \(arrival)")
            return
        }
        #expect(decree.bytes == bytes)
        #expect(decree.id == newer.id)
        #expect(read.encoded == message.encoded)
    }
}

extension MessageSample {
    /// The golden file, in the directory of the newest version.
    fileprivate var file: String { "\(ProtocolVersion.supported.upperBound)/\(name).hex" }
}

extension Layout {
    /// The fields of all messages, as in the table of Sources/wire-format.adoc.
    private static let fields = Layout([
        1: Line("cluster", .opaque), 2: Line("sender's slot", .number),
        3: Line("versions", .opaque), 4: Line("abilities", .number),
        16: Line("ballot", .numbered), 17: Line("slot", .number),
        18: Line("decree", .row(decree)), 19: Line("decree id", .opaque),
        20: Line("accepted under ballot", .numbered), 21: Line("sent at, ns", .number),
        22: Line("lease, ns", .number), 23: Line("lease left, ns", .number),
        24: Line("free in, ns", .number), 25: Line("durable slot", .number),
        26: Line("write number", .number), 27: Line("promised", .numbered),
        28: Line("serves", .number), 29: Line("reason", .number), 30: Line("list", .opaque),
        31: Line("founder", .node), 32: Line("member", .row(member)), 33: Line("run", .opaque),
        34: Line("heard", .numbered), 35: Line("table", .table), 36: Line("successor", .node),
        37: Line("request", .opaque), 38: Line("command", .number), 39: Line("target", .text),
        40: Line("cause", .number), 41: Line("outcome", .number), 42: Line("sentence", .text),
        43: Line("role", .number), 44: Line("substitute", .text), 45: Line("change", .opaque),
        46: Line("milliseconds", .number), 47: Line("force", .number),
        48: Line("also hears", .node), 49: Line("prompts", .number), 50: Line("clock, ns", .number),
        51: Line("release", .text), 52: Line("way, ns", .numbered), 53: Line("listed", .text),
        54: Line("leader address", .text), 55: Line("unfit", .number),
        56: Line("write run", .opaque), 57: Line("applicant", .text),
        58: Line("postponed", .number), 59: Line("future voter", .number),
        65: Line("outlived", .node), 71: Line("generation", .number),
        75: Line("apart, ms", .number),
        60: Line("ready", .number), 61: Line("unready", .opaque),
        64: Line("units", .opaque), 66: Line("job", .row(job)), 67: Line("resignation", .number),
        80: Line("ticket ballot", .numbered), 81: Line("ticket time, ns", .number),
        82: Line("since", .number), 83: Line("may be proposed", .number),
        84: Line("ended pause", .number), 85: Line("table version", .number),
        93: Line("recovering", .number),
        94: Line("suspect", .number),
        95: Line("can write", .number),
        96: Line("can run job", .number), 97: Line("also ready", .node),
        98: Line("retired key", .opaque),
        99: Line("can store", .number), 100: Line("unwritable", .opaque),
        86: Line("changed since", .number), 87: Line("table entry", .opaque),
        90: Line("topic", .number), 91: Line("list version", .number), 92: Line("item", .row(item)),
    ])

    private static let item = Layout([1: Line("name", .text), 2: Line("time, us", .number)])

    private static let job = Layout([
        1: Line("state", .text), 2: Line("since, ns", .number), 3: Line("unit", .text),
        4: Line("reason", .text), 5: Line("moves at, ns", .number), 6: Line("run", .row(item)),
        7: Line("cause", .text), 8: Line("remark", .text), 9: Line("program", .text),
        10: Line("aborted", .text), 11: Line("shared unit", .text), 12: Line("chains", .text),
    ])

    private static let kinds = [
        "hello", "canvass", "canvass reply", "prepare", "promise", "accept", "accepted",
        "heartbeat", "ack", "release", "decided", "refuse", "ask", "answer", "join", "join answer",
        "probe", "probe answer", "patched promise", "patched accept", "patched decided",
        "inventory", "inventory ack",
    ]

    /// A whole message as text.
    static func text(of message: [UInt8], story: String) -> String {
        let kinds = kinds.enumerated().map {
            (UInt8($0.offset + 1), Line($0.element, .row(fields)))
        }
        let layout = Layout(Dictionary(uniqueKeysWithValues: kinds))
        let lines = ["# \(story)", "\(hex(message.prefix(1)))  # version"]
        return (lines + layout.lines(for: message.dropFirst())).joined(separator: "\n") + "\n"
    }
}

/// The fields of a message, which a test can change.
struct Row {
    let kind: UInt8
    var fields: [(tag: UInt8, value: [UInt8])] = []

    init(_ message: [UInt8]) {
        kind = message[1]
        var rest = message.dropFirst(4)
        while let tag = rest.popFirst(), let high = rest.popFirst(), let low = rest.popFirst() {
            let length = Int(high) << 8 | Int(low)
            fields.append((tag, Array(rest.prefix(length))))
            rest = rest.dropFirst(length)
        }
    }

    /// The bytes of the whole message.
    var bytes: [UInt8] {
        var row: [UInt8] = []
        for (tag, value) in fields {
            row += [tag, UInt8(value.count >> 8), UInt8(value.count & 0xFF)] + value
        }
        return [1, kind, UInt8(row.count >> 8), UInt8(row.count & 0xFF)] + row
    }

    /// The message with an additional field, at the place that its tag requires.
    func adding(_ tag: UInt8, _ value: [UInt8]) -> [UInt8] {
        var row = self
        let index = fields.firstIndex { $0.tag > tag } ?? fields.count
        row.fields.insert((tag, value), at: index)
        return row.bytes
    }

    /// The message without a field.
    func removing(_ tag: UInt8) -> [UInt8] {
        var row = self
        row.fields.removeAll { $0.tag == tag }
        return row.bytes
    }

    /// The message with another value in a field.
    func replacing(_ tag: UInt8, _ value: [UInt8]) -> [UInt8] {
        var row = self
        for index in row.fields.indices where row.fields[index].tag == tag {
            row.fields[index].value = value
        }
        return row.bytes
    }
}
