// SPDX-License-Identifier: Apache-2.0

import Glibc

/// Prints the command that repeats a run if that run traps, which a failed assertion does.
enum TrapReporter {
    /// Prepared in advance, because a signal handler must not allocate.
    nonisolated(unsafe) private static var report: [UInt8] = []

    static func install() {
        for number in [SIGILL, SIGTRAP, SIGSEGV, SIGABRT, SIGFPE] {
            signal(number) { _ in
                _ = unsafe write(STDERR_FILENO, TrapReporter.report, TrapReporter.report.count)
                _exit(EXIT_FAILURE)
            }
        }
        // The first access initializes the variable, which must not happen in the handler.
        unsafe report = []
    }

    /// Must be called before each run.
    static func setCommand(_ command: String) {
        unsafe report = Array("TRAPPED; repeat with: \(command)\n".utf8)
    }
}
