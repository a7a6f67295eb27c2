// SPDX-License-Identifier: Apache-2.0

import Election
import JobTypes
import Paxos

/// How the job has fared on the present leader and on earlier ones.
///
/// A standby has never started the job, so its readiness says little about whether the job works
/// there. Every host therefore watches the state that the leader reports in its heartbeats.
struct TrackRecord: Hashable, Sendable {
    enum Outcome: String, Hashable, Sendable { case runs, steady, fails }

    /// How the job is doing on the present leader; nil until it has started or failed there.
    var outcome: Outcome?
    /// The hosts on which the job ran well until they stopped leading for some other reason.
    var provenHosts: [NodeID] = []
    /// How many leaders in a row have given the job up after it had failed.
    var failedLeaders = 0

    /// A job that has run for this long is no longer blamed for its earlier failures. A shorter run
    /// can prove a host too; see `changeLeader`.
    private static var steadyRun: TimeSpan { .seconds(60) }
    /// The run that ends the back-off of `failedLeaders`. It is longer, because a program's first
    /// crash is not reported, so that two runs of a slow crash loop look like one.
    private static var forgivingRun: TimeSpan { .seconds(180) }

    mutating func observe(_ state: JobState, at now: Instant) {
        if state.kind == .failed { outcome = .fails }
        guard state.kind == .running else { return }
        if now - state.since >= Self.forgivingRun { failedLeaders = 0 }
        if now - state.since >= Self.steadyRun {
            outcome = .steady
        } else if outcome == nil {
            outcome = .runs
        }
    }

    /// - Parameter hasGivenUp: Whether the former leader has handed over because it was not ready,
    ///   or lacked a program.
    mutating func changeLeader(from former: NodeID, to next: NodeID, hasGivenUp: Bool) {
        // A short run that ends in unreadiness proves nothing, because a bad release starts too.
        if outcome == .steady || (outcome == .runs && !hasGivenUp) {
            provenHosts.append(former)
        }
        if !hasGivenUp {
            failedLeaders = 0
        } else if outcome == .fails {
            failedLeaders += 1
        }
        provenHosts.removeAll { $0 == next }
        outcome = nil
    }
}
