// SPDX-License-Identifier: Apache-2.0

import ArgumentParser
import Control
import Glibc

@main
struct Electsim: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "electsim",
        abstract: "Runs simulated clusters with faults of every kind.",
        discussion: "Exit status: 0 every property holds; 1 one is broken, or an error; 2 usage.",
        version: Release.version,
        subcommands: [
            RunCommand.self, ReplayCommand.self, ShrinkCommand.self, ScenarioCommand.self,
            ExploreCommand.self, ListCommand.self, ShapeCommand.self,
        ]
    )

    /// A wrong command line exits with 2, as in the other programs, not with the library's 64.
    static func main() {
        // The kernel drops signals that the first process of a container does not handle.
        if getpid() == 1 {
            for number in [SIGTERM, SIGINT] { signal(number) { Glibc._exit(128 + $0) } }
        }
        do {
            var command = try parseAsRoot()
            try command.run()
        } catch let code as ArgumentParser.ExitCode {
            Glibc.exit(code.rawValue)
        } catch let failure as Failure {
            complain("electsim: \(failure.message)")
            Glibc.exit(Control.ExitCode.failure.rawValue)
        } catch {
            let message = fullMessage(for: error)
            guard exitCode(for: error) != .success else { return print(message) }
            complain(message)
            Glibc.exit(Control.ExitCode.usage.rawValue)
        }
    }
}

struct Failure: Error {
    let message: String

    init(_ message: String) { self.message = message }
}

/// Prints a line and flushes it, because a trap may follow.
func printLine(_ line: String) {
    print(line)
    fflush(nil)
}

func complain(_ line: String) {
    let bytes = Array((line + "\n").utf8)
    _ = unsafe write(STDERR_FILENO, bytes, bytes.count)
}

func write(_ text: String, to path: String) throws {
    guard let file = unsafe fopen(path, "w") else { throw Failure("\(path): \(reason(errno))") }
    let written = unsafe fputs(text, file)
    let closed = unsafe fclose(file)
    if written < 0 || closed != 0 { throw Failure("\(path): \(reason(errno))") }
}

private func reason(_ code: Int32) -> String {
    unsafe strerror(code).map { unsafe String(cString: $0) } ?? "error \(code)"
}

/// The line that the signal handler prints.
nonisolated(unsafe) private var line: [CChar] = []

/// If a run traps, prints the command that repeats it.
enum Crash {
    static func arm() {
        for number in [SIGILL, SIGTRAP, SIGSEGV, SIGABRT, SIGFPE] {
            signal(number) { _ in
                unsafe line.withUnsafeBufferPointer { buffer in
                    _ = unsafe write(2, buffer.baseAddress, buffer.count)
                }
                _exit(1)
            }
        }
    }

    static func name(_ command: String) {
        unsafe line = "TRAPPED; repeat with: \(command)\n".utf8.map { CChar(bitPattern: $0) }
    }
}

/// A progress line on a terminal, ten times a second at most.
enum Progress {
    private static let isShown = isatty(STDERR_FILENO) == 1
    nonisolated(unsafe) private static var last: Int64 = 0

    static func show(_ text: @autoclosure () -> String) {
        guard isShown else { return }
        var now = timespec()
        unsafe clock_gettime(CLOCK_MONOTONIC, &now)
        let tenths = Int64(now.tv_sec) * 10 + Int64(now.tv_nsec) / 100_000_000
        guard unsafe tenths != last else { return }
        unsafe last = tenths
        write(text())
    }

    static func clear() { if isShown { write("") } }

    private static func write(_ text: String) {
        let line = Array("\r\u{1B}[K\(text)".utf8)
        _ = unsafe Glibc.write(STDERR_FILENO, line, line.count)
    }
}
