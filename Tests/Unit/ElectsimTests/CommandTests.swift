// SPDX-License-Identifier: Apache-2.0

import ForkIsolation
import Foundation
import Glibc
import LongTests
import Testing

/// The output of `electsim` on both streams, with the exit status as the last line.
func electsim(_ arguments: String) throws -> [String] {
    let tests = try FileManager.default.destinationOfSymbolicLink(atPath: "/proc/self/exe")
    let directory = tests.prefix(through: tests.lastIndex(of: "/") ?? tests.startIndex)
    let command = "{ '\(directory)electsim' \(arguments); } 2>&1; echo \"exit $?\""
    let stream = try unsafe #require(unsafe popen(command, "r"))
    var bytes: [UInt8] = []
    while case let byte = unsafe fgetc(stream), byte != EOF { bytes.append(UInt8(byte)) }
    #expect(unsafe pclose(stream) == 0)
    return String(decoding: bytes, as: UTF8.self).split(separator: "\n").map(String.init)
}

@Suite(.startsProcesses) struct CommandTests {
    @Test(
        "a wrong command line exits with 2",
        arguments: [
            "walk", "run", "run --seeds 9..3", "replay", "replay 1 --nodes 16",
            "replay 1 --only rain.1", "replay 1 --tla trace.txt", "shrink 1 --tries 0",
            "scenario nowhere", "replay 1 --plan saved --profile calm",
        ]
    )
    func usage(arguments: String) throws {
        #expect(try electsim(arguments).last == "exit 2")
    }

    @Test("--version prints the release")
    func version() throws {
        let said = try electsim("--version")
        #expect(said.count == 2)
        #expect(said.first?.split(separator: ".").count == 3)
        #expect(said.last == "exit 0")
    }

    @Test("a drawing that cannot be written exits with 1")
    func unwritable() throws {
        let said = try electsim("scenario everything-works --svg /nowhere/at/all.svg")
        #expect(said.contains("electsim: /nowhere/at/all.svg: No such file or directory"))
        #expect(said.last == "exit 1")
    }

    @Test("--plan repeats the world that --save has written, and refuses an empty file", .slow)
    func savedPlan_slow() throws {
        let path = FileManager.default.temporaryDirectory.path + "/\(UUID()).plan"
        defer { try? FileManager.default.removeItem(atPath: path) }
        let said = try electsim("replay 5 --profile canary --save \(path)")
        #expect(said.last == "exit 1")
        #expect(try electsim("replay 5 --plan \(path)") == said)
        try Data().write(to: URL(filePath: path))
        let refusal = "electsim: \(path): the line 'profile' is missing"
        #expect(try electsim("run --seeds 1..2 -j --plan \(path)") == [refusal, "exit 1"])
    }

    @Test("a failed seed prints a command that repeats the failure")
    func repeats() throws {
        let said = try electsim("run --seeds 1..50 --profile canary")
        #expect(said.last == "exit 1")
        let failed = try #require(said.first { $0.hasPrefix("FAILED seed") })
        let command = try #require(said.first { $0.hasPrefix("  repeat with: electsim ") })
        let again = try electsim(String(command.dropFirst("  repeat with: electsim ".count)))
        #expect(again.last == "exit 1")
        let what = failed.split(separator: " ", maxSplits: 3).last ?? "?"
        #expect(again.contains { $0.hasPrefix("FAILED ") && $0.hasSuffix(what) })
    }

    @Test("shrink names the faults that matter, for one of ten seeds that are meant to fail", .slow)
    func namesTheFaults_slow() throws {
        let isShrunk = try (7..<17).contains { seed in
            let said = try electsim("shrink \(seed) --profile canary")
            return said.contains("FAILED promisesSurvive")
                && said.contains {
                    $0.hasPrefix("  repeat with: ") && $0.contains(" --only crash.")
                }
        }
        #expect(isShrunk)
    }

    @Test("a failed seed is shrunk to one screen, always with the same result", .long)
    func shrinks() throws {
        let said = try electsim("shrink 5 --profile canary")
        #expect(said.count <= 60)
        #expect(said.contains { $0.contains("VIOLATED promisesSurvive") })
        #expect(try electsim("shrink 5 --profile canary") == said)
        let command = try #require(said.first { $0.hasPrefix("  repeat with: electsim ") })
        let again = try electsim(String(command.dropFirst("  repeat with: electsim ".count)))
        #expect(again.contains { $0.contains("VIOLATED promisesSurvive") })
    }

    @Test("a seed that passes is not shrunk", .slow)
    func sound_slow() throws {
        let said = try electsim("shrink 1 --profile calm")
        #expect(said.first == "seed 1 breaks nothing: there is nothing to shrink")
        #expect(said.last == "exit 1")
    }

    @Test("--situations fails if the seeds never reach a situation, and -j counts the same", .slow)
    func situations_slow() throws {
        let command = "run --seeds 1..2 --profile storm --nodes 1 --safety 1000 --situations"
        let said = try electsim(command)
        #expect(said.contains("  NEVER  R10  a founder is asked by a second candidate"))
        #expect(said.last == "exit 1")
        #expect(try electsim(command + " -j").dropLast(3) == said.dropLast(3))
    }

    @Test("-j gives the same result as one process", .long)
    func parallel() throws {
        let alone = try electsim("run --seeds 1..12 --profile calm")
        let together = try electsim("run --seeds 1..12 --profile calm -j")
        #expect(alone.suffix(2) == ["PASSED", "exit 0"])
        #expect(together.dropLast(3) == alone.dropLast(3))
        #expect(alone.contains { $0.hasPrefix("failovers: ") })
        let hash = try #require(together.first { $0.hasPrefix("hash ") })
        #expect(alone.contains { $0.hasPrefix(hash + ",") })
    }
}
