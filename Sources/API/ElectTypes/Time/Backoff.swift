// SPDX-License-Identifier: Apache-2.0

/// An exponential back-off: a delay that doubles after each failure, up to a limit.
package struct Backoff: Hashable, Sendable {
    package let first: Span
    package let limit: Span

    package init(from first: Span, to limit: Span) {
        self.first = first
        self.limit = limit
    }

    /// The delay that follows `previous`, which is zero before the first failure.
    package func delay(after previous: Span) -> Span { min(max(previous * 2, first), limit) }

    /// The delay for a caller that counts its failures instead.
    package func delay(doublings: Int) -> Span {
        var delay = first
        var left = doublings
        while left > 0, delay < limit {
            delay = delay * 2
            left = left - 1
        }
        return min(delay, limit)
    }
}
