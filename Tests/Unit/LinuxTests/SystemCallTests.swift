// SPDX-License-Identifier: Apache-2.0

import ForkIsolation
import Glibc
import Linux
import SystemPackage
import Testing

@Suite("The system calls that programs make through Linux", .startsProcesses)
struct SystemCallTests {
    @Test(
        "the reader of untrusted files follows no link, waits for no pipe, and stops at its limit"
    )
    func untrustedFiles() throws {
        let root = try FileSystem.createTemporaryDirectory(named: "electd-files", in: "/tmp")
        defer {
            for name in ["file", "link", "pipe"] { FileSystem.removeFile("\(root)/\(name)") }
            FileSystem.removeDirectoryIfEmpty(root)
        }
        try Directory.open(root).replace(
            "file",
            with: Array("a\nb".utf8),
            mode: 0o600,
            durable: false
        )
        _ = unsafe symlink("file", "\(root)/link")
        _ = unsafe mkfifo("\(root)/pipe", 0o600)

        #expect(try FileSystem.entries(of: root).sorted() == ["file", "link", "pipe"])
        #expect(FileSystem.untrustedContents(of: "\(root)/file", limit: 2) == Array("a\n".utf8))
        #expect(FileSystem.untrustedContents(of: "\(root)/link", limit: 2) == nil)
        #expect(FileSystem.untrustedContents(of: "\(root)/pipe", limit: 2) == nil)
        #expect(FileSystem.lines(ofRegularFile: "\(root)/link") == ["a\n", "b"])
        #expect(FileSystem.lines(ofRegularFile: "\(root)/pipe").isEmpty)
    }

    @Test("a child's status is its exit code, or 128 plus its signal")
    func exitStatus() throws {
        #expect(Children.wait(for: try Launch(["sh", "-c", "exit 3"]).start()) == 3)
        #expect(Children.wait(for: try Launch(["sh", "-c", "kill -9 $$"]).start()) == 137)
    }

    @Test("the output of a program counts only if the program succeeds")
    func output() {
        #expect(Launch(["echo", "a"]).captureOutput() == Array("a\n".utf8))
        #expect(Launch(["sh", "-c", "echo a; exit 1"]).captureOutput() == nil)
    }
}
