// SPDX-License-Identifier: Apache-2.0

// How messages write a duration: `0.48ms`, `920ms`, `2.1s`, `3min 20s`. An operator can copy it into
// an option or into electd.conf. Tables and values that programs read have their released formats.

extension TimeSpan {
    /// The duration without rounding, for a setting or a limit that the reader may want to copy.
    package var exactText: String {
        if self <= .zero { return "0s" }
        if self >= .seconds(60) { return timeSpan }
        return self < .seconds(1)
            ? "\(decimal(in: .milliseconds(1)))ms" : "\(decimal(in: .seconds(1)))s"
    }

    /// The duration as an exact decimal number, such as `0.0005` or `12`. A negative one becomes `0`.
    ///
    /// - Parameter unit: a power of ten of nanoseconds.
    package func decimal(in unit: TimeSpan, minimumPlaces: Int = 0) -> String {
        let (whole, rest) = max(0, nanoseconds).quotientAndRemainder(dividingBy: unit.nanoseconds)
        // Adding the unit keeps the leading zeros of the fraction.
        var fraction = String(unit.nanoseconds + rest).dropFirst()
        while fraction.count > minimumPlaces, fraction.last == "0" { fraction.removeLast() }
        return fraction.isEmpty ? "\(whole)" : "\(whole).\(fraction)"
    }

    /// The rounded duration, for a measurement whose last digits would only distract.
    package var roundedText: String {
        if self >= .seconds(60) {
            let units = TimeSpan.seconds(wholeSeconds).timeSpan.split(separator: " ")
            return units.prefix(2).joined(separator: " ")
        }
        let step = precision.nanoseconds
        return TimeSpan(nanoseconds: (nanoseconds + step / 2) / step * step).exactText
    }

    private var precision: TimeSpan {
        if self < .milliseconds(1) { return .microseconds(10) }
        if self < .milliseconds(10) { return .microseconds(100) }
        if self < .seconds(1) { return .milliseconds(1) }
        return self < .seconds(10) ? .milliseconds(100) : .seconds(1)
    }
}

/// Writes a setting that is stored as a number of milliseconds.
package func exactText(milliseconds: some BinaryInteger) -> String {
    TimeSpan.milliseconds(milliseconds).exactText
}
