// SPDX-License-Identifier: Apache-2.0

import Glibc

/// Reads `CLOCK_MONOTONIC`, the clock of systemd's timestamps.
package func monotonicMicroseconds() -> UInt64 {
    var time = timespec()
    unsafe clock_gettime(CLOCK_MONOTONIC, &time)
    return UInt64(time.tv_sec) * 1_000_000 + UInt64(time.tv_nsec) / 1_000
}
