// SPDX-License-Identifier: Apache-2.0

/// A saved plan, which preserves a world even if a later commit draws another plan from its seed. Each
/// line has a key and its values, for example `lease-ms 500`. Other lines, such as comments, are ignored.
package struct PlanFile {
    /// The first word of a line. Existing files depend on these texts.
    enum Key: String {
        case profile, faults, spares, copies
        case keepsMajority = "keeps-majority"
        case faultDuration = "safety-ms"
        case packetDelay = "delay-ns"
        case syncTime = "sync-ns"
        case loss = "loss-ppm"
        case duplication = "duplication-ppm"
        case clock = "clock-ppm"
        case lease = "lease-ms"
        case heartbeat = "heartbeat-ms"
        case drift = "drift-ppm"
        case downAfter = "down-after-ms"
        case maxVoters = "max-voters"
        case decreeSizeBudget = "room-bytes"
        case pendingJoinsMax = "new-names"
        case nonMemberPeersMax = "strangers"
        case nameReservationTime = "place-kept-ms"
        // These may occur several times.
        case founder, job, uplink, downlink
    }

    package struct ParseError: Error, Equatable {
        package let message: String
    }

    /// One line, whose values are read from left to right.
    struct Line {
        let key: Key
        private let values: [Substring]
        private var readCount = 0

        fileprivate init?(_ text: Substring) {
            let words = text.split(separator: " ")
            guard let first = words.first, let key = Key(rawValue: String(first)) else {
                return nil
            }
            self.key = key
            values = Array(words.dropFirst())
        }

        var hasMoreValues: Bool { readCount < values.count }

        mutating func number<Number: FixedWidthInteger>(
            in range: ClosedRange<Number> = 0...Number.max
        ) throws(ParseError) -> Number {
            try read { word in
                guard let number = Number(word), range.contains(number) else { return nil }
                return number
            }
        }

        /// Reads the name of a case of an enum, such as a `Fault`.
        mutating func name<Value: CaseIterable>() throws(ParseError) -> Value {
            try read { word in Value.allCases.first { "\($0)" == word } }
        }

        /// The error for the value that is read next.
        var invalidValue: ParseError {
            ParseError(
                message:
                    "value \(readCount + 1) of the line '\(key.rawValue)' is missing or not allowed"
            )
        }

        private mutating func read<Value>(_ parse: (Substring) -> Value?) throws(ParseError)
            -> Value
        {
            guard hasMoreValues, let value = parse(values[readCount]) else { throw invalidValue }
            readCount += 1
            return value
        }
    }

    let path: String
    private let lines: [Line]

    package init(path: String, text: String) {
        self.path = path
        lines = text.split(separator: "\n").compactMap(Line.init)
    }

    func lines(_ keys: Key...) -> [Line] { lines.filter { keys.contains($0.key) } }

    /// Returns the first line with this key.
    func line(_ key: Key) throws(ParseError) -> Line {
        guard let line = lines(key).first else {
            throw ParseError(message: "the line '\(key.rawValue)' is missing")
        }
        return line
    }

    /// Reads a line that holds one number.
    func number<Number: FixedWidthInteger>(
        _ key: Key,
        in range: ClosedRange<Number> = 0...Number.max
    ) throws(ParseError) -> Number {
        var line = try line(key)
        return try line.number(in: range)
    }
}
