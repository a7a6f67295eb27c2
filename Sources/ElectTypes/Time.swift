// SPDX-License-Identifier: Apache-2.0

/// A time on this host's own clock, `CLOCK_BOOTTIME`, which counts suspend and cannot be set. Times
/// of two hosts are never compared (R15).
public struct Instant: Hashable, Comparable, Sendable {
    /// Since this host's boot.
    public var nanoseconds: Int64

    public static let zero = Instant(nanoseconds: 0)

    /// Later than every time that a clock reaches.
    public static let never = Instant(nanoseconds: .max)

    public init(nanoseconds: Int64) {
        self.nanoseconds = nanoseconds
    }

    public static func < (a: Instant, b: Instant) -> Bool { a.nanoseconds < b.nanoseconds }

    public static func + (a: Instant, b: Span) -> Instant {
        let (sum, overflow) = a.nanoseconds.addingReportingOverflow(b.nanoseconds)
        return overflow ? .never : Instant(nanoseconds: sum)
    }

    public static func - (a: Instant, b: Instant) -> Span {
        let (gap, overflow) = a.nanoseconds.subtractingReportingOverflow(b.nanoseconds)
        return Span(nanoseconds: overflow ? .max : gap)
    }
}

/// A length of time. `Swift.Duration` counts attoseconds in 128 bits, which leases do not need.
public struct Span: Hashable, Comparable, Sendable, CustomStringConvertible {
    public var nanoseconds: Int64

    public static let zero = Span(nanoseconds: 0)

    public init(nanoseconds: Int64) {
        self.nanoseconds = nanoseconds
    }

    public static func microseconds(_ count: Int64) -> Span {
        Span(nanoseconds: count * 1000)
    }

    public static func milliseconds(_ count: some BinaryInteger) -> Span {
        Span(nanoseconds: Int64(count) * 1_000_000)
    }

    /// Rounded up, so that a message never names a shorter wait than the real one.
    public var millisecondsUp: Int64 { (nanoseconds + 999_999) / 1_000_000 }

    public static func < (a: Span, b: Span) -> Bool { a.nanoseconds < b.nanoseconds }

    public static func + (a: Span, b: Span) -> Span {
        Span(nanoseconds: a.nanoseconds + b.nanoseconds)
    }

    public static func - (a: Span, b: Span) -> Span {
        Span(nanoseconds: a.nanoseconds - b.nanoseconds)
    }

    public static func * (a: Span, factor: some BinaryInteger) -> Span {
        Span(nanoseconds: a.nanoseconds * Int64(factor))
    }

    public static func / (a: Span, divisor: some BinaryInteger) -> Span {
        Span(nanoseconds: a.nanoseconds / Int64(divisor))
    }

    /// At most three decimals: `12.5 ms`.
    public var description: String {
        let micro = nanoseconds / 1000
        let whole = micro / 1000
        var fraction = String((micro % 1000).magnitude)
        guard fraction != "0" else { return "\(whole) ms" }
        fraction = String(repeating: "0", count: 3 - fraction.count) + fraction
        while fraction.hasSuffix("0") { fraction.removeLast() }
        return "\(whole).\(fraction) ms"
    }
}
