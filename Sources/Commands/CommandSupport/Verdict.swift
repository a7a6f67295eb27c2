// SPDX-License-Identifier: Apache-2.0

import Control
import ElectTypes

/// The answer to a question about the cluster, with its reason.
package enum Verdict: Equatable {
    case yes(String)
    case no(String)
    case unknown(String)

    package var reason: String {
        switch self {
        case .yes(let reason), .no(let reason), .unknown(let reason): reason.printable
        }
    }

    /// This answer in a wait for a yes.
    package var progress: Progress<Verdict> {
        if case .yes = self { .done(self) } else { .waiting(reason) }
    }
}
