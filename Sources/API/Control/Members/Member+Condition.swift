// SPDX-License-Identifier: Apache-2.0

package import ElectTypes

extension Member {
    /// How a member is doing. It combines what the cluster has agreed on (`up`) with what this host
    /// observes (`reachable`), so that no view needs a rule of its own.
    ///
    ///     answering ◀──▶ silent ── a decree ──▶ down ◀──▶ returning ── a decree ──▶ answering
    package enum Condition: Equatable, Sendable {
        case answering
        /// It does not answer, but is still up. The time is that of its last sign of life, if known.
        case silent(since: Instant?)
        /// The cluster has agreed that it is down. The time is the same as for `silent`.
        case down(since: Instant?)
        /// It answers again. If it went down often, it must do so for a while before it is up.
        case returning
        /// The status has expired.
        case unknown

        /// Whether it answers, and so can vote.
        package var answers: Bool { self == .answering || self == .returning }
    }

    package var condition: Condition {
        if isOutdated { return .unknown }
        if reachable { return up ? .answering : .returning }
        let since = silentSince.map { Instant($0) }
        return up ? .silent(since: since) : .down(since: since)
    }
}

extension Status {
    /// Drops what only a running daemon can know: which of the other members answer.
    package mutating func forgetObservations() {
        quorum.reachable = 0
        cutOff = []
        stopped = []
        stateError = nil
        unwritable = []
        for index in members.indices {
            members[index].isOutdated = true
            if members[index].name != selfName { members[index].reachable = false }
        }
    }
}
