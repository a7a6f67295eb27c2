// SPDX-License-Identifier: Apache-2.0

@testable import Scenarios

extension Stage {
    /// Whether any of the `lines` contains this text, for the tests of what operators get to read.
    func tells(_ text: String) -> Bool { lines.contains { $0.contains(text) } }
}
