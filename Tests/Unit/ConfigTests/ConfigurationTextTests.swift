// SPDX-License-Identifier: Apache-2.0

import Foundation
import Testing

@testable import Config

/// The format without the meaning of the keys.
@Suite("the text format of electd.conf")
struct ConfigurationTextTests {
    private func read(_ text: String) -> ConfigurationText {
        ConfigurationText(text, file: "a.conf")
    }

    private func read(saved bytes: [UInt8], throughPipe: Bool = false) throws -> ConfigurationText {
        if throughPipe {
            let pipe = Pipe()
            try pipe.fileHandleForWriting.write(contentsOf: bytes)
            try pipe.fileHandleForWriting.close()
            defer { try? pipe.fileHandleForReading.close() }
            return try ConfigurationText(
                path: "/dev/fd/\(pipe.fileHandleForReading.fileDescriptor)"
            )
        }
        let path: String = "/tmp/electd-text.\(UUID())"
        try Data(bytes).write(to: URL(filePath: path))
        defer { try? FileManager.default.removeItem(atPath: path) }
        return try ConfigurationText(path: path)
    }

    private func values(_ text: String) -> [String] {
        read(text).assignments.map { "\($0.place.line) \($0.section).\($0.key)=\($0.value)" }
    }

    @Test("a value has its section and its line")
    func sections() {
        let text = "[One]\nA=1\n\n[Two]\n  B = two words \t\nA=\n[One]\nA=3\n"
        #expect(values(text) == ["2 One.A=1", "5 Two.B=two words", "6 Two.A=", "8 One.A=3"])
        #expect(read(text).sections.map(\.name) == ["One", "Two", "One"])
        #expect(read(text).problems.isEmpty)
    }

    @Test("comments and blank lines are ignored, even within a continued value")
    func comments() {
        let text = """
            # a comment \\
            ; and another
            [S]

            A=one \\
            # why two
              ; and why not
              two\\
            three
            B=x # y
            """
        #expect(values(text) == ["5 S.A=one two three", "10 S.B=x # y"])
    }

    @Test("a continued value ends at a blank line or at the end of the file")
    func continuedToTheEnd() {
        #expect(values("[S]\nA=one \\") == ["2 S.A=one"])
        #expect(values("[S]\nA=one \\\n\nB=2") == ["2 S.A=one", "4 S.B=2"])
    }

    @Test("carriage returns and a byte order mark are ignored")
    func foreignEditors() {
        #expect(values("\u{FEFF}[S]\r\nA=1\r\nB=2 \\\r\n3\r\n") == ["2 S.A=1", "3 S.B=2 3"])
    }

    @Test("files with a byte order mark can be joined")
    func joinedFiles() {
        #expect(
            values("\u{FEFF}[S]\nA=1\n\u{FEFF}[T]\nB=2\n\u{FEFF}# end") == ["2 S.A=1", "4 T.B=2"]
        )
    }

    @Test("a comment can have any bytes, and a value any character")
    func anyText() throws {
        let latin = try read(saved: Array("[S]\n# Z".utf8) + [0xFC] + "rich\nA=1".utf8)
        #expect(latin.problems.isEmpty && latin.assignments.map(\.key) == ["A"])
        #expect(values("[S]\n# a\u{2028}b\u{C}c\nA=\u{FFFD}") == ["3 S.A=\u{FFFD}"])
    }

    @Test(
        "an invalid line is reported, and the next one is read",
        arguments: [
            ("[S]\nwhat\nA=1", "a.conf:2: 'what' is neither a [Section] nor a Key=value"),
            ("[S]\n=what\nA=1", "a.conf:2: '=what' is neither a [Section] nor a Key=value"),
            (
                "[]\n[S]\nA=1",
                "a.conf:1: '[]' is not a section: write only its name in brackets, as in [Node]"
            ),
            (
                "[T\n[S]\nA=1",
                "a.conf:1: '[T' is not a section: write only its name in brackets, as in [Node]"
            ),
            (
                "[S]\n\u{200B}[T]\nA=1",
                "a.conf:2: '<U+200B>[T]' is neither a [Section] nor a Key=value"
            ),
            (
                "[S]\n[T]\u{200B}\nA=1",
                "a.conf:2: '[T]<U+200B>' is not a section: write only its name in brackets, as in [Node]"
            ),
            ("B=2\n[S]\nA=1", "a.conf:1: B= is not in a section: write [Section] above it"),
            ("[S]\nB=\0\nA=1", "a.conf:2: this line is not UTF-8 text: save the file as UTF-8"),
        ]
    )
    func problems(text: String, problem: String) {
        #expect(read(text).problems.map(\.description) == [problem])
        #expect(read(text).assignments.map(\.key) == ["A"])
    }

    @Test("bytes that are not text are reported")
    func notText() throws {
        let problems = try read(saved: Array("[S]\nA=".utf8) + [0xFF, 0x0A]).problems
        #expect(problems.map(\.place.line) == [2])
        #expect(problems.map(\.message) == ["this line is not UTF-8 text: save the file as UTF-8"])
    }

    @Test(
        "files and pipes with UTF-16, no-break spaces or other line ends are read",
        arguments: [false, true]
    )
    func encodings(throughPipe: Bool) throws {
        let text = "[S]\nA=1 \\\n\u{A0}2\u{A0}3\u{A0}\nB=é\n"
        let wanted = ["2 S.A=1 2 3", "4 S.B=é"]
        #expect(values(text) == wanted)
        #expect(values(text.replacing("\n", with: "\r")) == wanted)
        #expect(values(text.replacing("\n", with: "\r\n")) == wanted)
        let units = [0xFEFF] + Array(text.utf16)
        let big = units.flatMap { [UInt8($0 >> 8), UInt8($0 & 255)] }
        let little = units.flatMap { [UInt8($0 & 255), UInt8($0 >> 8)] }
        for bytes in [big, little, Array(text.utf8), [0xEF, 0xBB, 0xBF] + text.utf8] {
            let settings = try read(saved: bytes, throughPipe: throughPipe)
            #expect(settings.assignments.map(\.value) == ["1 2 3", "é"])
            #expect(settings.problems.isEmpty)
        }
        let odd = try read(saved: big + [0], throughPipe: throughPipe)
        #expect(
            odd.problems.first?.message == "this line is not UTF-8 text: save the file as UTF-8"
        )
    }

    @Test("a named pipe is read once, because a second opening would wait for another writer")
    func namedPipe() throws {
        let path: String = "/tmp/electd-pipe.\(UUID())"
        try #require(unsafe mkfifo(path, 0o600) == 0)
        defer { try? FileManager.default.removeItem(atPath: path) }
        Thread.detachNewThread {
            let writer: FileHandle? = FileHandle(forWritingAtPath: path)
            try? writer?.write(contentsOf: "[S]\nA=é\n".data(using: .utf16) ?? Data())
            try? writer?.close()
        }
        #expect(try ConfigurationText(path: path).assignments.map(\.value) == ["é"])
    }

    @Test("quotes keep white space inside an item")
    func quotes() throws {
        #expect(try items(of: "a  b\tc") == ["a", "b", "c"])
        #expect(try items(of: #""a b" 'c "d' e"f"#) == ["a b", #"c "d"#, #"e"f"#])
        #expect(try items(of: #""a \" b" '' "#) == [#"a " b"#, ""])
        #expect(try items(of: "").isEmpty)
        #expect(throws: OperatorValueError.self) { try items(of: "'a b") }
    }
}
