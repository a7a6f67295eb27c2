// SPDX-License-Identifier: Apache-2.0

import ArgumentParser
import Glibc
import Linux
import Simulator

/// `3..2000`, both ends included.
struct SeedRange: ExpressibleByArgument {
    let first: UInt64
    let last: UInt64

    init?(argument: String) {
        let parts = argument.split(separator: ".", omittingEmptySubsequences: true)
        guard let first = parts.first.flatMap({ UInt64($0) }),
            let last = parts.last.flatMap({ UInt64($0) }), parts.count <= 2, first <= last
        else { return nil }
        self.first = first
        self.last = last
    }
}
