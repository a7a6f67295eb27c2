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

/// A broken property that is not yet reported. The check that receives it decides whether to make
/// it a `Violation`, for example only after a timeout.
struct Finding: Equatable {
    let property: Property
    let detail: String

    init(_ property: Property, _ detail: String) {
        self.property = property
        self.detail = detail
    }
}

extension World {
    /// Reports a broken property, which ends the run. Only the first violation counts, because
    /// later ones may merely follow from it. With copied disks, most properties are not expected to
    /// hold.
    func violate(_ property: Property, _ detail: String) {
        guard violation == nil, !hasCopiedDisks || property.holdsWithCopiedDisks else { return }
        let found = Violation(property: property, detail: detail, moment: now)
        violation = found
        log(.violation, topic: .violation, "VIOLATED \(found)")
    }
}
