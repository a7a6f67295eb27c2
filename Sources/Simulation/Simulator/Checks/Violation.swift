// SPDX-License-Identifier: Apache-2.0

import Election
import Paxos

/// A property that a world has broken.
package struct Violation: Equatable, Sendable, CustomStringConvertible {
    package let property: Property
    /// What has happened, in a sentence.
    package let detail: String
    let moment: Moment

    package var description: String { "\(property.rawValue): \(detail)" }
}

/// A broken property that a part of a check has found, and that its caller may turn into a `Violation`.
struct Finding: Equatable {
    let property: Property
    let detail: String

    init(_ property: Property, _ detail: String) {
        self.property = property
        self.detail = detail
    }
}

extension World {
    /// Reports a broken property, which ends the run. Only the first one counts, because others may
    /// merely follow from it.
    func violate(_ property: Property, _ detail: String) {
        guard violation == nil, !hasCopiedDisks || property.holdsWithCopiedDisks else { return }
        let found = Violation(property: property, detail: detail, moment: now)
        violation = found
        log(.violation, topic: .violation, "VIOLATED \(found)")
    }
}
