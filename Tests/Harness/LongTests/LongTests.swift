// SPDX-License-Identifier: Apache-2.0

import FoundationEssentials
public import Testing

/// Whether the slow and long tests, and all rows of large tables, may run. `Tests/run.sh` sets this,
/// and then selects the tests by their names.
public let runsLongTests = ProcessInfo.processInfo.environment["ELECTD_LONG"] == "1"

/// The traits that keep a test out of the quick suite. `Harness/total.py` knows their reasons.
extension Trait where Self == ConditionTrait {
    /// Marks a test that takes more than a second, but must still run before each merge. Its name
    /// must end in `_slow`, because Swift Testing cannot select tests by a trait.
    public static var slow: Self { .enabled(if: runsLongTests, "left to 'make test-slow'") }

    /// Marks a test that computes for so long that it runs only once a week and before a release.
    public static var long: Self { .enabled(if: runsLongTests, "left to 'make test-long'") }
}

extension Sequence {
    /// Thins out a large table for the quick suite. `make test-long` tries every row.
    public func sampled(every distance: Int) -> [Element] {
        enumerated().filter { runsLongTests || $0.offset.isMultiple(of: distance) }.map(\.element)
    }
}
