// SPDX-License-Identifier: Apache-2.0

import Glibc

/// Tells the user how to repeat a run that has crashed the program, for example with a failed assertion.
enum TrapReporter {
    /// Prepared in advance, because a signal handler must not allocate.
    nonisolated(unsafe) private static var report: [UInt8] = []

    /// Handles the signals that a trap or a crash raises, by printing the report and exiting.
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

    /// Sets the command that repeats the next run. Call this before each run.
    static func setCommand(_ command: String) {
        unsafe report = Array("TRAPPED; repeat with: \(command)\n".utf8)
    }
}
