// SPDX-License-Identifier: Apache-2.0

import FoundationEssentials

/// Returns a Unix time for people, in the form of RFC 3339: `2026-11-21T01:20:01Z`.
public func timestamp(unixSeconds seconds: Int) -> String {
    Date.ISO8601FormatStyle().format(Date(timeIntervalSince1970: Double(seconds)))
}

/// The same form with milliseconds: `2026-11-21T01:20:01.250Z`.
package func timestamp(unixMilliseconds milliseconds: UInt64) -> String {
    // The style rounds down, and the nearest `Double` may be just below the exact time.
    let date = Date(timeIntervalSince1970: (Double(milliseconds) + 0.25) / 1000)
    return Date.ISO8601FormatStyle(includingFractionalSeconds: true).format(date)
}

/// The inverse of `timestamp(unixSeconds:)`; nil for any other text.
package func unixSeconds(timestamp text: String) -> Int? {
    let date: Date? = try? Date.ISO8601FormatStyle().parse(text)
    return date.flatMap { Int(exactly: $0.timeIntervalSince1970) }
}
