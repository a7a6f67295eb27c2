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

    /// For the leader.
    func text(epoch: UInt64) -> String { "\(names)ELECTD_EPOCH=\(epoch)\n" }

    /// For a follower, with the address of the leader.
    func text(address: String) -> String {
        let host = (try? Endpoint(address))?.host
        return """
            \(names)ELECTD_LEADER_ADDRESS=\(host == nil ? "" : address)
            ELECTD_LEADER_HOST=\(host ?? "")

            """
    }
}
