// SPDX-License-Identifier: Apache-2.0

import ForkIsolation
import Foundation
import LongTests
import Testing

// The examples in docs/simulator.adoc match the output of the program, except for the numbers, which
// change with each release.

@Suite(.startsProcesses) struct GuideTests {
    @Test("the example of 'run' in the guide matches the output", .long)
    func run() throws {
        let example = try Example.inGuide("run")
        #expect(example.fits(try electsim(example.command.joined(separator: " "))))
    }

    @Test("the example of 'shrink' in the guide matches the output of one of ten seeds", .slow)
    func shrink_slow() throws {
        let example = try Example.inGuide("shrink")
        let seed = try #require(Int(example.command[1]))
        let isFound = try (seed..<seed + 10).contains { seed in
            var command = example.command
            command[1] = String(seed)
            return example.fits(try electsim(command.joined(separator: " ")))
        }
        #expect(isFound, "no seed from \(seed) on fails like this; take another for the guide")
    }

    @Test("an example matches other numbers, but no other words and no missing lines")
    func onlyNumbersMayDiffer() {
        let example = Example([
            "$ electsim walk 1", "2 steps, hash 0123456789abcdef", "...", "done in 3.5 s",
        ])
        #expect(example.command == ["walk", "1"])
        #expect(
            example.fits(["70 steps,", "hash 00000000000000ff", "a", "b", "done in 12 s", "exit 0"])
        )
        #expect(!example.fits(["70 paces, hash 00000000000000ff", "done in 12 s", "exit 0"]))
        #expect(
            !example.fits(["before 70 steps, hash 00000000000000ff", "done in 12 s", "exit 0"])
        )
        #expect(
            !example.fits(["70 steps, hash 00000000000000ff", "done in 12 s", "more", "exit 0"])
        )
        #expect(!example.fits(["exit 0"]))
    }
}

/// A command and its output, in which `...` stands for missing lines.
private struct Example {
    /// The words after `electsim`.
    private(set) var command: [String] = []
    private var parts: [[String]] = [[]]

    init(_ lines: [String]) {
        for line in lines {
            if line.hasPrefix("$ electsim ") {
                command = line.split(separator: " ").dropFirst(2).map(String.init)
            } else if line.trimmingCharacters(in: .whitespaces) == "..." {
                parts.append([])
            } else {
                parts[parts.count - 1] += Self.words(line)
            }
        }
    }

    /// The text between `// begin example NAME` and `// end example NAME` in the guide.
    static func inGuide(_ name: String) throws -> Example {
        let guide = URL(filePath: #filePath).deletingLastPathComponent()
            .appending(path: "../../../docs/simulator.adoc")
        let lines = try String(contentsOf: guide, encoding: .utf8).components(separatedBy: "\n")
        let begin = try #require(lines.firstIndex(of: "// begin example \(name)"))
        let end = try #require(lines.firstIndex(of: "// end example \(name)"))
        let example = Example(lines[begin..<end].dropFirst().filter { $0 != "----" })
        try #require(example.command.count > 1 && example.parts != [[]])
        return example
    }

    /// The last line of the output is the exit status.
    func fits(_ output: [String]) -> Bool {
        var rest = output.dropLast().flatMap(Self.words)[...]
        for (index, part) in parts.enumerated() {
            guard let found = rest.firstRange(of: part) else { return false }
            if index == 0, found.lowerBound != rest.startIndex { return false }
            rest = rest[found.upperBound...]
        }
        return rest.isEmpty
    }

    /// The words of a line with `#` for each number.
    private static func words(_ line: String) -> [String] {
        line.split(separator: " ").map {
            String($0).replacing(#/[0-9a-f]{16}|[0-9]+(\.[0-9]+)?/#, with: "#")
        }
    }
}
