// SPDX-License-Identifier: Apache-2.0

/// A property that a state has broken.
package struct Violation: Hashable, Sendable {
    package let property: Property
    /// What has happened, in a sentence.
    package let detail: String

    init(_ property: Property, _ detail: String) {
        self.property = property
        self.detail = detail
    }
}
