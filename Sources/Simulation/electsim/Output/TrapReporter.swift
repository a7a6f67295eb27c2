// SPDX-License-Identifier: Apache-2.0

import ArgumentParser
import Control
import Glibc

/// The line that the signal handler prints.
nonisolated(unsafe) var line: [CChar] = []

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
