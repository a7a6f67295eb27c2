// SPDX-License-Identifier: Apache-2.0

internal import CLinux
internal import Glibc

/// The time since 1970. It can be set and can jump, so deadlines use `BootClock` instead.
package enum WallClock {
    package static var seconds: Int { time(nil) }

    package static var milliseconds: UInt64 {
        var now = timespec()
        unsafe clock_gettime(CLOCK_REALTIME, &now)
        return UInt64(clamping: now.tv_sec) * 1000 + UInt64(now.tv_nsec) / 1_000_000
    }
}
