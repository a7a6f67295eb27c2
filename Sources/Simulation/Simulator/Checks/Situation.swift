// SPDX-License-Identifier: Apache-2.0

/// A rare situation for which a rule of the protocol exists. A seed that never reaches the
/// situation says nothing about that rule, so `electsim run --situations` counts the seeds that do.
/// The raw value is the line of that report, and begins with the number of the rule in
/// `Sources/PROTOCOL.md`.
package enum Situation: String, CaseIterable, Sendable {
    case lostPromise = "R4   a host loses power before its promise is on disk"
    case jump = "R6   a host skips a slot"
    case holdOff = "R7   only the hold-off keeps a voter from serving a node"
    case sticky = "R8   only a grant keeps a voter from serving a node"
    case latePrepare = "R9   a Prepare arrives for a decided slot"
    case rivalFounders = "R10  a founder is asked by a second candidate"
    case lateAccept = "R11  an Accept arrives below the promise"
    case report = "R13  a promise reports a value of an older ballot"
    case rivalValues = "R13  a candidate asks for a slot that has two accepted values"
    case disjointMajorities = "R14  majorities of the old and the new voters need not meet"
    case hiddenValue = "R14  a promise reports its own ballot, which hides an older value"
    case olderBallot = "R14  a grant arrives for the older of two ballots of a leader"
    case inheritedLease = "R14  a run inherits a lease"
    case lateHeartbeat = "R15  a heartbeat arrives below the promise"
    case shorterGrant = "R15  a heartbeat asks for less than the rest of a grant"
    case lateRelease = "R18  a Release arrives during a grant for a later ballot"
    case releasedBallot = "R18  a request arrives after the Release of its ballot"
    case removedVoter = "R22  a voter learns of its removal"
    case futureVoter = "R24  a future voter is asked for a grant"
    case witnessHandsBack = "R25  a recovered witness hands over to a server"
}
