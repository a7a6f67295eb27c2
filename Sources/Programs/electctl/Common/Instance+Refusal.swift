// SPDX-License-Identifier: Apache-2.0

import ElectTypes

extension Instance {
    /// What to add to a refusal whose command would address another cluster on this host.
    ///
    /// The leader words a refusal for its own instance. This host may have the same cluster under
    /// another name, as a witness for several clusters does.
    func remark(onRefusal reason: String) -> String {
        let start = "'electctl "
        let option = "--instance "
        let isForOther =
            name == nil
            ? reason.contains(start + option)
            : reason.contains(start) && !reason.contains("\(start)\(option)\(self) ")
        return isForOther ? "; on this host, select the cluster with \(option)\(self)" : ""
    }
}
