// SPDX-License-Identifier: Apache-2.0

import Election
import Paxos

// The check of the worlds whose hosts run different releases.

extension World {
    /// Every voter supports the protocol version of the newest decree.
    func votersSpeakTheVersion(in cluster: Int) {
        guard plan.has(.upgrade), let newest = histories[cluster].newest else { return }
        let version = newest.state.settings.protocolVersion
        for host in hosts
        where newest.quorum.contains(host.node) && !host.protocolVersions.contains(version) {
            violate(
                .votersSpeakTheVersion,
                "slot \(newest.slot) has version \(version), \(host.node) speaks \(host.protocolVersions)"
            )
        }
    }
}
