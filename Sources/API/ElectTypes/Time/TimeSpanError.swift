// SPDX-License-Identifier: Apache-2.0

/// Why a text is not a valid time span.
public enum TimeSpanError: Error, Hashable, Sendable, CustomStringConvertible {
    case notANumber(String)
    case unknownUnit(String)
    /// More than about 292 years.
    case tooLong(String)

    public var description: String {
        switch self {
        case .notANumber(let text):
            "'\(text)' is not a time: write a number and a unit, as in 500ms, 2s or 1min 30s"
        case .unknownUnit(let text):
            "'\(text)' has no known unit: the units are us, ms, s, min, h and d, as in 1min 30s"
        case .tooLong(let text):
            "'\(text)' is too long: use at most 292 years"
        }
    }
}
