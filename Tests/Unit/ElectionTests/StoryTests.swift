// SPDX-License-Identifier: Apache-2.0

import Foundation
import Testing

@testable import Scenarios

/// Plays every story in `testdata`: a paragraph, a drawing, then commands and their results.
///
/// `REWRITE=1 swift test --filter StoryTests` writes the present results into the
/// files. Review the difference. `STORY=failover.txt` plays only that story.
@Suite struct StoryTests {
    static let folder = URL(filePath: #filePath).deletingLastPathComponent()
        .appending(path: "testdata")

    static let stories: [String] = {
        let names = (try? FileManager.default.contentsOfDirectory(atPath: folder.path)) ?? []
        return names.filter { $0.hasSuffix(".txt") }.sorted()
    }()

    static let selected = ProcessInfo.processInfo.environment["STORY"].map { [$0] } ?? stories

    @Test("there are stories")
    func present() {
        #expect(Self.stories.count >= 10)
    }

    @Test("a story opens with a paragraph and a drawing", arguments: stories)
    func opens(name: String) throws {
        let file = Self.folder.appending(path: name)
        let story = Story(try String(contentsOf: file, encoding: .utf8))
        #expect(story.lacks == nil, sourceLocation: location(file, 1))
    }

    @Test("a story that begins otherwise is rejected, even if a drawing follows later")
    func opensOtherwise() {
        let told = "# n1 dies.\n"
        let drawn = "#   n1 ──✕\n"
        let played = "\ncrash n1\n----\n"
        #expect(Story(told + "#\n" + drawn + played).lacks == nil)
        #expect(Story(drawn + played).lacks == "a paragraph")
        #expect(Story(told + played).lacks == "a drawing")
        #expect(Story(told + "#\n" + played + "\n" + drawn + "settle\n----\n").lacks == "a drawing")
        #expect(Story(played).lacks == "a paragraph")
    }

    @Test("the hosts do what the story says", arguments: selected)
    func plays(name: String) throws {
        let file = Self.folder.appending(path: name)
        let story = Story(try String(contentsOf: file, encoding: .utf8))
        let stage = Stage()
        var rewritten: [String] = story.opening
        for scene in story.scenes {
            stage.lines = []
            for command in scene.commands {
                do {
                    try stage.play(command)
                } catch {
                    Issue.record(
                        "\(command): \(error)",
                        sourceLocation: location(file, scene.line)
                    )
                    return
                }
            }
            rewritten += scene.commands + ["----"] + stage.lines + [""]
            if ProcessInfo.processInfo.environment["REWRITE"] == nil {
                compare(stage.lines, with: scene, in: file)
            }
        }
        if ProcessInfo.processInfo.environment["REWRITE"] != nil {
            while rewritten.last == "" { rewritten.removeLast() }
            try (rewritten.joined(separator: "\n") + "\n")
                .write(to: file, atomically: true, encoding: .utf8)
        }
    }

    /// Reports the first line of the file that differs.
    private func compare(_ lines: [String], with scene: Story.Scene, in file: URL) {
        guard lines != scene.outcome else { return }
        var index = 0
        while index < lines.count, index < scene.outcome.count, lines[index] == scene.outcome[index]
        { index += 1 }
        let written = index < scene.outcome.count ? scene.outcome[index] : "(nothing more)"
        let came = index < lines.count ? lines[index] : "(nothing more)"
        Issue.record(
            "written: \(written)\n   came: \(came)",
            sourceLocation: location(file, scene.outcomeLine + index)
        )
    }

    private func location(_ file: URL, _ line: Int) -> SourceLocation {
        SourceLocation(
            fileID: "ElectionTests/\(file.lastPathComponent)",
            filePath: file.path,
            line: line,
            column: 1
        )
    }
}

/// The content of a story's file.
struct Story {
    /// A few commands and their results.
    struct Scene {
        var commands: [String] = []
        var outcome: [String] = []
        var line = 0
        var outcomeLine = 0
    }

    var opening: [String] = []
    var scenes: [Scene] = []

    /// The part that is missing before the first command; nil if none is. Three spaces at the
    /// beginning of a line tell a drawing from the paragraph.
    var lacks: String? {
        let drawing = "#   "
        if !opening.contains(where: { $0.hasPrefix("# ") && !$0.hasPrefix(drawing) }) {
            return "a paragraph"
        }
        return opening.contains { $0.hasPrefix(drawing) } ? nil : "a drawing"
    }

    init(_ text: String) {
        var lines = text.split(separator: "\n", omittingEmptySubsequences: false).map(String.init)
        if lines.last == "" { lines.removeLast() }
        var index = 0
        while index < lines.count, lines[index].isEmpty || lines[index].hasPrefix("#") {
            opening.append(lines[index])
            index += 1
        }
        while index < lines.count {
            var scene = Scene(line: index + 1)
            while index < lines.count, lines[index] != "----", !lines[index].isEmpty {
                scene.commands.append(lines[index])
                index += 1
            }
            if index < lines.count, lines[index] == "----" { index += 1 }
            scene.outcomeLine = index + 1
            while index < lines.count, !lines[index].isEmpty {
                scene.outcome.append(lines[index])
                index += 1
            }
            while index < lines.count, lines[index].isEmpty { index += 1 }
            if !scene.commands.isEmpty { scenes.append(scene) }
        }
    }
}
