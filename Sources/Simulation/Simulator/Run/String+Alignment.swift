// SPDX-License-Identifier: Apache-2.0

// Padding for the columns of traces and tables. A text that is already wider stays as it is.

extension String {
    package func leftAligned(width: Int) -> String {
        self + String(repeating: " ", count: Swift.max(0, width - count))
    }

    package func rightAligned(width: Int, filler: Character = " ") -> String {
        String(repeating: filler, count: Swift.max(0, width - count)) + self
    }
}
