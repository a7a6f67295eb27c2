// SPDX-License-Identifier: Apache-2.0

package struct Violation: Hashable, Sendable {
    package let property: String
    package let summary: String

    init(_ property: String, _ summary: String) {
        self.property = property
        self.summary = summary
    }
}
