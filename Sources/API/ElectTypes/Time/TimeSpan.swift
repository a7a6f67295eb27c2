// SPDX-License-Identifier: Apache-2.0

/// A length of time, up to 292 years. `Duration` has 128 bits, which leases do not need.
public struct TimeSpan: Hashable, Comparable, Sendable, CustomStringConvertible {
    public var nanoseconds: Int64

    public static let zero = TimeSpan(nanoseconds: 0)

    public init(nanoseconds: Int64) { self.nanoseconds = nanoseconds }

    package init(_ duration: Duration) {
        nanoseconds = Int64(clamping: duration.attoseconds / 1_000_000_000)
    }

    /// The count may come from another program, so it is clamped.
    private init(_ count: some BinaryInteger, of unit: Int64) {
        nanoseconds = max(.min / unit, min(Int64(clamping: count), .max / unit)) * unit
    }

    public static func microseconds(_ n: some BinaryInteger) -> TimeSpan { TimeSpan(n, of: 1000) }
    public static func milliseconds(_ n: some BinaryInteger) -> TimeSpan {
        TimeSpan(n, of: 1_000_000)
    }
    public static func seconds(_ n: some BinaryInteger) -> TimeSpan {
        TimeSpan(n, of: 1_000_000_000)
    }

    public var wholeMicroseconds: Int64 { nanoseconds / 1000 }
    public var wholeMilliseconds: Int64 { nanoseconds / 1_000_000 }
    public var wholeSeconds: Int64 { nanoseconds / 1_000_000_000 }

    /// Rounded up, so that a message never names a shorter wait than the real one.
    public var millisecondsUp: Int64 { wholeMilliseconds + (nanoseconds % 1_000_000 > 0 ? 1 : 0) }

    public static func < (a: TimeSpan, b: TimeSpan) -> Bool { a.nanoseconds < b.nanoseconds }

    public static func + (a: TimeSpan, b: TimeSpan) -> TimeSpan {
        TimeSpan(nanoseconds: a.nanoseconds + b.nanoseconds)
    }

    public static func - (a: TimeSpan, b: TimeSpan) -> TimeSpan {
        TimeSpan(nanoseconds: a.nanoseconds - b.nanoseconds)
    }

    public static func * (a: TimeSpan, factor: some BinaryInteger) -> TimeSpan {
        TimeSpan(nanoseconds: a.nanoseconds * Int64(factor))
    }

    public static func / (a: TimeSpan, divisor: some BinaryInteger) -> TimeSpan {
        TimeSpan(nanoseconds: a.nanoseconds / Int64(divisor))
    }

    /// At most three decimals: `12.5 ms`.
    public var description: String {
        let whole: String = (wholeMicroseconds < 0 ? "-" : "") + String(wholeMilliseconds.magnitude)
        var fraction = String((wholeMicroseconds % 1000).magnitude)
        guard fraction != "0" else { return "\(whole) ms" }
        fraction = String(repeating: "0", count: 3 - fraction.count) + fraction
        while fraction.hasSuffix("0") { fraction.removeLast() }
        return "\(whole).\(fraction) ms"
    }
}

extension Duration {
    package init(_ span: TimeSpan) { self = .nanoseconds(span.nanoseconds) }
}
