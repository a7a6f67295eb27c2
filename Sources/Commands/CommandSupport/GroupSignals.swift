// SPDX-License-Identifier: Apache-2.0

import Glibc
import Linux

/// Distinguishes a signal to the whole process group (`kill %1`) from a signal to electctl alone,
/// so that the command does not get it twice.
///
/// The kernel does not report the difference, so a helper process in the group sleeps with its
/// signals blocked. A signal that is pending in the helper was sent to the group.
struct GroupSignals {
    private var sleeper = Self.startSleeper()
    /// The pending signals as a bit mask, in which bit 0 is signal 1.
    private var pending: UInt64 = 0

    /// Returns whether the group got this signal, which electctl has just received.
    mutating func wasSentToGroup(_ signal: Int32) -> Bool {
        if let old = sleeper, let seen = ProcessFiles(of: old)?.pendingSignals, seen != 0 {
            pending |= seen
            sleeper = Self.startSleeper()
            Signals.send(SIGKILL, to: old)
        }
        let bit = UInt64(1) << UInt64(signal - 1)
        defer { pending &= ~bit }
        return pending & bit != 0
    }

    private static func startSleeper() -> Int32? {
        var launch = Launch(["sleep", "2147483647"])
        launch.streams = (nil, nil, nil)
        launch.signalAtParentEnd = SIGKILL
        launch.keepsBlockedSignals = true
        return try? launch.start()
    }

    /// Kills the helper, but only if it is still our child, because its PID may have been reused.
    mutating func close() {
        guard let process = sleeper.take(), Children.isRunning(process) else { return }
        Signals.send(SIGKILL, to: process)
        Children.wait(for: process)
    }

    mutating func recordEnd(of process: Int32) {
        if process == sleeper { sleeper = nil }
    }
}
