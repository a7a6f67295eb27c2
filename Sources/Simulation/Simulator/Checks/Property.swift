// SPDX-License-Identifier: Apache-2.0

/// A guarantee that the simulator checks. Most properties are checked by a function of the same
/// name, whose comment states the guarantee. For the others, search for the name in this module.
///
/// Saved plans and mutants refer to properties by these names.
package enum Property: String, Sendable {
    // Decrees and epochs.
    case chosenNeverChanges, slotsInOrder, observersNeverCount, publishedNeverExceedsDecided
    case oneLeaderPerEpoch, epochsNeverGoBack, epochsNeverGoBackOnAHost, leasesNeverOverlap

    // The clauses of the proof.
    case ballotsAreNew, clearMeansNoVote, reportsAreHighest
    case proposalsArePrepared, overruledCannotWin
    case decreesStay, answersWereAsked, lateFoundersWait
    case grantsBind, heldIsNotVoid, pageIsBacked, newestDecreeNamesTheLeader

    // Disks.
    case durableThenSent, promisesSurvive, failedHostsVoteNoMore
    case recordsAreReadable, memoryIsKept, lostMemoryHasACause

    // Copied disks and older images.
    case copiesAreNoticed, copiesAreNotCounted, toldHostsVoteNoMore
    case livingCopiesAreFound, noFalseAlarm

    // Messages, sessions and addresses.
    case whatIsSentIsRead, whatIsCutShortIsRefused, nothingIsHeardTwice, onlyWhatWasSentIsHeard
    case movedHostsAreWrittenDown, decreesPassNarrowLinks, idleIsCheap

    // Applications and commands.
    case readersNeverBothHold, fencedResourceTakesNoStaleWrite, leadersAreNotRefused, watchHasNoGap
    case commandsTakeEffectOnce, resultsAreTrue, leaversStayOut, currentListsAreFresh

    // Changes of the members.
    case newVotersAnswer, successorsAreLive, leadersCountAsUp, permanentVotesStay, majoritiesCanLead
    case votesReachTheLiving, votersSpeakTheVersion, removedVotersStay, removedHostsLeave
    case hostsGetIn, leaderComesToRest

    // Recoveries.
    case recoveriesAreApart, tokensAreNeverShared, otherClustersGetNoWord
    case mistakesStopNoMajority, returningHostsGiveWay, witnessHandsBack

    // The progress of elections.
    case boundedElection, leadershipIsStable, readyHostLeads, resumeBringsLeader, bestHostTakesOver
    case clusterReturnsToNormal, sickHostStopsFewJobs, sickClusterMovesOneRound

    // The job runs at most once, and only when it should.
    case jobsNeverOverlap, handOverWaitsForJob, handOverReachesUnits, stopGivesUpLease
    case unitsKeepTheirOrder, gateOpensWithinLease, stopIsRespected, jobsStayOff

    // The job runs at least once, and the hosts report it truthfully.
    case jobRunsAgain, jobSurvivesRipples, jobCrossesBrokenPath, jobEscapesProbe
    case stoppingJobIsServed, lostUnitsReturn, fruitlessMovesAreRare, votersKnowTimerRuns
    case onlyLastingOutageMovesJob, jobStateIsTrue, hostsComeToRest

    /// Whether the property still holds after a disk was copied, or an older image was restored.
    ///
    /// A node may then contradict itself, so no majority proves anything. Warnings of copies are
    /// then justified, and there need not be a leader, because a host that learns of its copy stops
    /// voting. However, hosts must notice the copies (R23, copies and old images), sessions must
    /// work, and each host must agree with its own disk.
    var holdsWithCopiedDisks: Bool {
        switch self {
        case .copiesAreNoticed, .copiesAreNotCounted, .toldHostsVoteNoMore, .livingCopiesAreFound,
            .whatIsSentIsRead, .whatIsCutShortIsRefused, .nothingIsHeardTwice,
            .onlyWhatWasSentIsHeard, .otherClustersGetNoWord, .recordsAreReadable,
            .durableThenSent, .failedHostsVoteNoMore, .watchHasNoGap:
            true
        default: false
        }
    }
}
