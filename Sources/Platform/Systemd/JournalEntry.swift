// SPDX-License-Identifier: Apache-2.0

// A journal entry is one datagram (https://systemd.io/JOURNAL_NATIVE_PROTOCOL).
//
// sd_journal_sendv(3) would block if the journal hangs, and delay heartbeats. So the caller sends
// these bytes without blocking.

public struct JournalEntry: Hashable, Sendable {
    public private(set) var bytes: [UInt8] = []

    public init() {}

    public static let socketPath = "/run/systemd/journal/socket"

    /// Adds a field. Its name has capital letters, digits and underscores, and starts with a
    /// letter.
    public mutating func add(_ name: String, _ value: String) {
        bytes += name.utf8
        if value.utf8.contains(UInt8(ascii: "\n")) {
            bytes.append(UInt8(ascii: "\n"))
            let count = UInt64(value.utf8.count)
            bytes += (0..<8).map { UInt8(truncatingIfNeeded: count >> UInt64(8 * $0)) }
        } else {
            bytes.append(UInt8(ascii: "="))
        }
        bytes += value.utf8
        bytes.append(UInt8(ascii: "\n"))
    }
}
