// SPDX-License-Identifier: Apache-2.0

import Paxos

/// The limits on members. A simulator makes them small, so that a few hosts reach them.
package struct Limits: Hashable, Sendable {
    /// See `Decree.roomLimit`.
    package var room = Decree.roomLimit
    /// How many hosts with new names may wait to be admitted.
    package var newNames = 32
    /// How many nodes are remembered that are not members and wait for no place.
    package var strangers = 64
    /// How long a member keeps its place when a new identity asks for it.
    package var placeKept = Span.milliseconds(300_000)

    package init() {}

    /// Whether a change has room. Only new members, labels, addresses and announcements need
    /// any: a full decree must not keep a member from going down, or a leader from handing over.
    func hasRoom(for state: ClusterState, after old: ClusterState) -> Bool {
        state.encoded.count <= room || state.load <= old.load
    }
}

extension ClusterState {
    /// The length of the members and announcements, without the marks that come and go.
    fileprivate var load: Int {
        var state = self
        (state.leader, state.askedBy, state.lastRequest) = (.nobody, "", nil)
        (state.cluster, state.settings, state.pause) = (nil, Settings(), nil)
        for at in members.indices {
            (state.members[at].isDrained, state.members[at].asked) = (false, nil)
        }
        return state.encoded.count
    }
}
