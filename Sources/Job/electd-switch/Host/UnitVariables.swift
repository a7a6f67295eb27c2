// SPDX-License-Identifier: Apache-2.0

import Config
import ElectTypes

/// The text of an `EnvironmentFile=` for the units of this host.
///
/// The values come from the daemon, which has fewer rights than those units. An invalid value is
/// written as an empty one, so that it cannot add a variable or become an option of a command.
struct UnitVariables {
    private let names: String

    init(cluster: String, leader: String) {
        func checked(_ name: String) -> String { HostName.isValid(name.utf8) ? name : "" }
        names = "ELECTD_CLUSTER=\(checked(cluster))\nELECTD_LEADER=\(checked(leader))\n"
    }

    /// The variables for leader units. The epoch is their fencing token.
    func text(epoch: UInt64) -> String { "\(names)ELECTD_EPOCH=\(epoch)\n" }

    /// The variables for follower units, which include the leader's address.
    func text(address: String) -> String {
        let host = (try? Endpoint(address))?.host
        return """
            \(names)ELECTD_LEADER_ADDRESS=\(host == nil ? "" : address)
            ELECTD_LEADER_HOST=\(host ?? "")

            """
    }
}
