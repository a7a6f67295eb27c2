// SPDX-License-Identifier: Apache-2.0

import FoundationEssentials

/// A file with the expected bytes as hexadecimal digits, and their meaning after each `#`.
///
/// Released bytes never change. `REWRITE=1 swift test` writes the files again, and their
/// diff is reviewed.
public struct GoldenFile {
    /// The path of the file.
    public let path: String

    /// Whether this run writes the files again.
    public static let isRewriting = ProcessInfo.processInfo.environment["REWRITE"] != nil

    /// The file with this name in the directory `testdata` beside the calling test.
    public init(_ name: String, beside test: String = #filePath) {
        let folder = test.split(separator: "/", omittingEmptySubsequences: false).dropLast()
        path = folder.joined(separator: "/") + "/testdata/" + name
    }

    /// The files of a version, with the bytes that its releases have sent or stored.
    public static func all(
        of version: some BinaryInteger,
        beside test: String = #filePath
    ) throws -> [GoldenFile] {
        let folder = GoldenFile("\(version)", beside: test).path
        return try FileManager.default.contentsOfDirectory(atPath: folder).sorted()
            .map { GoldenFile("\(version)/\($0)", beside: test) }
    }

    /// The versions that have files.
    public static func versions(beside test: String = #filePath) throws -> [Int] {
        let folder = GoldenFile("", beside: test).path
        return try FileManager.default.contentsOfDirectory(atPath: folder).compactMap { Int($0) }
            .sorted()
    }

    /// The versions of `layout` in any release. Each entry of CHANGELOG.md has a line such as
    /// `Versions: protocol 1, record 1.`
    public static func released(_ layout: String) throws -> [Int] {
        let changes = "\(#filePath)/../../../../CHANGELOG.md"
        let data = try Data(contentsOf: URL(filePath: changes).standardized)
        var versions: Set<Int> = []
        for line in String(decoding: data, as: UTF8.self).split(separator: "\n")
        where line.hasPrefix("Versions: ") {
            for part in line.dropFirst(10).split(whereSeparator: { ",.".contains($0) }) {
                let words = part.split(separator: " ")
                if words.first == layout[...], let version = Int(words.last ?? "") {
                    versions.insert(version)
                }
            }
        }
        return versions.sorted()
    }

    /// The bytes of the file.
    public func bytes() throws -> [UInt8]? {
        Self.bytes(in: String(decoding: try Data(contentsOf: URL(filePath: path)), as: UTF8.self))
    }

    /// Returns the text, after writing it if that was requested.
    public func text(rewritten new: String) throws -> String {
        if Self.isRewriting { try Data(new.utf8).write(to: URL(filePath: path)) }
        return String(decoding: try Data(contentsOf: URL(filePath: path)), as: UTF8.self)
    }

    /// The bytes of a text in this format; nil if the text has anything else.
    public static func bytes(in text: String) -> [UInt8]? {
        var digits: [UInt8] = []
        for line in text.split(separator: "\n") {
            for character in line.prefix(while: { $0 != "#" }) where character != " " {
                guard let digit = character.hexDigitValue else { return nil }
                digits.append(UInt8(digit))
            }
        }
        guard digits.count.isMultiple(of: 2) else { return nil }
        return stride(from: 0, to: digits.count, by: 2).map { digits[$0] << 4 | digits[$0 + 1] }
    }
}

/// The bytes as hexadecimal digits, two for each byte.
public func hex(_ bytes: some Sequence<UInt8>) -> String {
    bytes.map { ($0 < 16 ? "0" : "") + String($0, radix: 16) }.joined()
}

/// The names and types of the fields in a row, by tag.
///
/// It reads the bytes without the project's decoders, as an independent check of each golden file.
public struct Layout: Sendable {
    /// One field.
    public struct Line: Sendable {
        let name: String
        let shape: Shape

        /// A field by its name and shape.
        public init(_ name: String, _ shape: Shape) {
            self.name = name
            self.shape = shape
        }
    }

    /// The type of a value.
    public indirect enum Shape: Sendable {
        /// A big-endian number.
        case number
        /// Bytes that mean nothing to people.
        case opaque
        /// UTF-8.
        case text
        /// A key of 32 bytes and a name.
        case node
        /// A number of eight bytes and a node.
        case numbered
        /// Numbers of eight bytes, one after the other; the high bit of each is a flag.
        case table
        /// A row of fields.
        case row(Layout)
    }

    private let lines: [UInt8: Line]

    /// A layout by its tags.
    public init(_ lines: [UInt8: Line]) {
        self.lines = lines
    }

    /// A line of text for each field: the digits, `#`, and their meaning.
    public func lines(for bytes: ArraySlice<UInt8>, indent: String = "") -> [String] {
        var rest = bytes
        var output: [String] = []
        while rest.count >= 3 {
            let head = rest.prefix(3)
            let tag = head[head.startIndex]
            let length = Int(head[head.startIndex + 1]) << 8 | Int(head[head.startIndex + 2])
            let value = rest.dropFirst(3).prefix(length)
            rest = rest.dropFirst(3 + length)
            let line = lines[tag] ?? Line("unknown", .opaque)
            output += line.text(head: head, value: value, indent: indent)
        }
        if !rest.isEmpty { output.append("\(indent)\(hex(rest))  # cut off") }
        return output
    }
}

extension Layout.Line {
    fileprivate func text(
        head: ArraySlice<UInt8>,
        value: ArraySlice<UInt8>,
        indent: String
    ) -> [String] {
        let start = "\(indent)\(hex(head.prefix(1))) \(hex(head.dropFirst()))"
        switch shape {
        case .row(let layout):
            return ["\(start)  # \(name), \(value.count) bytes"]
                + layout.lines(for: value, indent: indent + "  ")
        case .opaque:
            return ["\(start) \(hex(value))  # \(name)"]
        case .number:
            return ["\(start) \(hex(value))  # \(name) \(number(value))"]
        case .text:
            return ["\(start) \(hex(value))  # \(name) \"\(text(value))\""]
        case .node:
            let key = value.prefix(32)
            let called = value.dropFirst(32)
            return ["\(start) \(hex(key)) \(hex(called))  # \(name) \(text(called))"]
        case .numbered:
            let count = value.prefix(8)
            let node = value.dropFirst(8)
            let key = node.prefix(32)
            let called = node.dropFirst(32)
            return [
                "\(start) \(hex(count)) \(hex(key)) \(hex(called))"
                    + "  # \(name) \(number(count)).\(text(called))"
            ]
        case .table:
            var output = ["\(start)  # \(name), \(value.count) bytes"]
            var rest = value
            while !rest.isEmpty {
                let word = number(rest.prefix(8))
                let flag = word >> 63 == 1 ? ", heard" : ", not heard"
                output.append("\(indent)  \(hex(rest.prefix(8)))  # \((word << 1) >> 1)\(flag)")
                rest = rest.dropFirst(8)
            }
            return output
        }
    }

    private func number(_ bytes: ArraySlice<UInt8>) -> UInt64 {
        bytes.reduce(0) { $0 << 8 | UInt64($1) }
    }

    private func text(_ bytes: ArraySlice<UInt8>) -> String {
        String(decoding: bytes, as: UTF8.self)
    }
}

extension Layout {
    /// A member in a decree, or in a message.
    public static let member = Layout([
        1: Line("id", .node), 2: Line("role", .number), 3: Line("priority", .number),
        4: Line("address", .text), 5: Line("label", .text), 6: Line("is up", .number),
        7: Line("is drained", .number), 8: Line("asked role", .number),
        9: Line("learned address", .text),
    ])

    /// A decree.
    public static let decree = Layout([
        1: Line("cluster", .opaque), 2: Line("slot", .number), 3: Line("previous", .opaque),
        4: Line("epoch", .number), 5: Line("leader", .node), 6: Line("name", .text),
        7: Line(
            "settings",
            .row(
                Layout([
                    1: Line("lease, ms", .number), 2: Line("heartbeat, ms", .number),
                    3: Line("drift, ppm", .number), 4: Line("auto promote", .number),
                    5: Line("auto replace", .number), 6: Line("max voters", .number),
                    7: Line("down after, ms", .number), 8: Line("admission", .number),
                    9: Line("preempt after, ms", .number), 10: Line("protocol", .number),
                    11: Line("jobs", .number),
                ])
            )
        ),
        8: Line("member", .row(member)), 9: Line("cause", .number),
        10: Line("asked by", .text), 11: Line("last request", .number),
        12: Line(
            "announced",
            .row(Layout([1: Line("name", .text), 2: Line("role", .number)]))
        ),
        13: Line(
            "pause",
            .row(Layout([1: Line("milliseconds", .number), 2: Line("since slot", .number)]))
        ),
    ])
}
