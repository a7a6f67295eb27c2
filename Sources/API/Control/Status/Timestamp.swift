// SPDX-License-Identifier: Apache-2.0

import Glibc

/// Returns a Unix time for people, in the form of RFC 3339: `2026-11-21T01:20:01Z`.
public func timestamp(unixSeconds seconds: Int) -> String {
    var time = seconds
    var parts = unsafe tm()
    guard unsafe gmtime_r(&time, &parts) != nil else { return "" }
    var text = [UInt8](repeating: 0, count: 32)
    let count = unsafe strftime(&text, text.count, "%04Y-%m-%dT%H:%M:%SZ", &parts)
    return String(decoding: text[..<count], as: UTF8.self)
}

/// The inverse of `timestamp(unixSeconds:)`; nil for any other text.
package func unixSeconds(timestamp text: String) -> Int? {
    let numbers = text.split { !$0.isNumber }.compactMap { Int32($0) }
    guard numbers.count == 6 else { return nil }
    var parts = unsafe tm()
    unsafe parts.tm_year = numbers[0] - 1900
    unsafe parts.tm_mon = numbers[1] - 1
    unsafe parts.tm_mday = numbers[2]
    unsafe parts.tm_hour = numbers[3]
    unsafe parts.tm_min = numbers[4]
    unsafe parts.tm_sec = numbers[5]
    return unsafe timegm(&parts)
}
