// SPDX-License-Identifier: Apache-2.0

import ElectTypes

extension Instance {
    /// What to add to a refusal on a host that is in these `clusters`.
    ///
    /// The leader words a refusal for its own instance, and this host may have the same cluster under
    /// another name, as a witness for several clusters does. A command from the refusal could then
    /// address the wrong cluster. With only one cluster here, it merely fails, and says why.
    func refusalRemark(among clusters: [Instance]) -> String {
        guard clusters.count > 1 else { return "" }
        return " (on this host, this cluster is --instance \(self))"
    }
}
