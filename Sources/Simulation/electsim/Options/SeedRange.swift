// SPDX-License-Identifier: Apache-2.0

import ArgumentParser

/// A range of seeds such as `3..2000`, with both ends included. A single number is a range of one seed.
struct SeedRange: ExpressibleByArgument {
    let seeds: ClosedRange<UInt64>

    init?(argument: String) {
        let ends = argument.split(separator: ".")
        guard ends.count <= 2, let firstText = ends.first, let lastText = ends.last else {
            return nil
        }
        guard let first = UInt64(firstText), let last = UInt64(lastText), first <= last else {
            return nil
        }
        seeds = first...last
    }
}
