// SPDX-License-Identifier: Apache-2.0

import Glibc
import Linux

/// Tells a signal to the whole process group (`kill %1`) from a signal to electctl alone.
///
/// The kernel does not say which it was. So another member of the group sleeps with its signals
/// blocked: a signal that is pending there went to the group.
struct GroupSignals {
    private var sleeper = Self.startSleeper()
    /// The pending signals as a bit mask, in which bit 0 is signal 1.
    private var pending: UInt64 = 0

    /// Returns whether the group got this signal, which electctl has just received.
    mutating func wasSentToGroup(_ signal: Int32) -> Bool {
        if let old = sleeper, let status = HostProbe.file("/proc/\(old)/status"),
            let seen = HostProbe.value("ShdPnd", in: status).flatMap({ UInt64($0, radix: 16) }),
            seen != 0
        {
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

    /// The sleeper may have been reaped unnoticed, and its number may then be another program's.
    mutating func close() {
        guard let process = sleeper.take(), Children.isRunning(process) else { return }
        Signals.send(SIGKILL, to: process)
        Children.wait(for: process)
    }

    mutating func recordEnd(of process: Int32) {
        if process == sleeper { sleeper = nil }
    }
}
