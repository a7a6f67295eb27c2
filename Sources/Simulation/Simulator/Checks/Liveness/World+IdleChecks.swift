// SPDX-License-Identifier: Apache-2.0

import Election
import JobRules
import Paxos

extension World {
    /// When nothing happens, a leader sends only heartbeats and a follower only acks, all short.
    func idleIsCheap(for stretch: Int64) {
        guard let newest = history.newest else { return }
        let members = Int64(newest.state.members.count)
        // The fastest clock gains a tenth. A leader sends 11 heartbeats in the time of 9, because
        // it counts only that share of its lease (R15, heartbeats and grants).
        let heartbeat = newest.state.settings.heartbeat.nanoseconds
        let renewals = stretch * 121 / (heartbeat * 90) + 3
        // The leader repeats a heartbeat if its ack is late. Allow a tenth more for that.
        let beats = renewals + renewals / 10
        for host in hosts where newest.state.member(host.node) != nil {
            let others = newest.leader == host.node ? members - 1 : 1
            // Hosts repeat unanswered requests at growing intervals, mostly to members that are
            // down. Such a request may contain the decree.
            let again = 2 * members
            let messages = beats * others + again
            let bytes = messages * (200 + 8 * members) + again * Int64(newest.bytes.count)
            if host.idle.messages > messages || host.idle.bytes > bytes {
                violate(
                    "idleIsCheap",
                    "\(host.node) sent \(host.idle.messages) messages of \(host.idle.bytes) bytes "
                        + "in \(Span(nanoseconds: stretch)), may send \(messages) of \(bytes)"
                )
            }
        }
    }
}
