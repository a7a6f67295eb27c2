// SPDX-License-Identifier: Apache-2.0

import FoundationEssentials
public import Testing

/// Whether the long tests and all rows of large tables run, as in `make test-long`.
public let runsLongTests = ProcessInfo.processInfo.environment["ELECTD_LONG"] == "1"

extension Trait where Self == ConditionTrait {
    /// Marks a test that computes for seconds in a debug build. `Harness/total.py` knows this reason.
    public static var long: Self { .enabled(if: runsLongTests, "left to 'make test-long'") }
}

extension Sequence {
    /// Thins out a large table for the quick suite. The long tests get every row.
    public func sampled(every distance: Int) -> [Element] {
        enumerated().filter { runsLongTests || $0.offset.isMultiple(of: distance) }.map(\.element)
    }
}
