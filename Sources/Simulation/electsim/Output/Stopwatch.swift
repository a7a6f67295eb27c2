// SPDX-License-Identifier: Apache-2.0

import Glibc

/// Measures the processor time of this process, which other work on the machine does not distort.
struct Stopwatch {
    /// Keeps a rate finite if the work was too short for the clock.
    private static let shortestSeconds = 0.001

    private let start = clock()

    var seconds: Double { Double(clock() - start) / Double(CLOCKS_PER_SEC) }

    func ratePerSecond(of count: Int) -> Int {
        Int(Double(count) / max(seconds, Self.shortestSeconds))
    }
}
