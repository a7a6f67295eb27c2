// SPDX-License-Identifier: Apache-2.0

/// A guarantee that the simulator checks. Most have a function of the same name, which says what they
/// mean; for the others, search for the name.
///
/// Saved plans and mutants refer to properties by these names.
package enum Property: String, Sendable {
    // Decrees and epochs.
    case chosenNeverChanges, slotsInOrder, observersNeverCount, publishedNeverExceedsDecided
    case oneLeaderPerEpoch, epochsNeverGoBack, epochsNeverGoBackOnAHost, leasesNeverOverlap

    // The clauses of the proof.
    case ballotsAreNew, clearMeansNoVote, reportsAreHighest, proposalsArePrepared,
        overruledCannotWin
    case grantsBind, heldIsNotVoid, pageIsBacked, newestDecreeNamesTheLeader

    // Disks.
    case durableThenSent, promisesSurvive, failedHostsVoteNoMore
    case recordsAreReadable, memoryIsKept, lostMemoryHasACause

    // Copied disks and older images.
    case copiesAreNoticed, copiesAreNotCounted, toldHostsVoteNoMore, livingCopiesAreFound,
        noFalseAlarm

    // Messages, sessions and addresses.
    case whatIsSentIsRead, whatIsCutShortIsRefused, nothingIsHeardTwice, onlyWhatWasSentIsHeard
    case movedHostsAreWrittenDown, decreesPassNarrowLinks, idleIsCheap

    // Applications and commands.
    case readersNeverBothHold, fencedResourceTakesNoStaleWrite, leadersAreNotRefused, watchHasNoGap
    case commandsTakeEffectOnce, resultsAreTrue, leaversStayOut, currentListsAreFresh

    // Changes of the members.
    case newVotersAnswer, successorsAreLive, leadersCountAsUp, permanentVotesStay, majoritiesCanLead
    case votesReachTheLiving, votersSpeakTheVersion, removedVotersStay, removedHostsLeave,
        hostsGetIn
    case leaderComesToRest

    // Recoveries.
    case recoveriesAreApart, tokensAreNeverShared, otherClustersGetNoWord
    case mistakesStopNoMajority, returningHostsGiveWay

    // The progress of elections.
    case boundedElection, leadershipIsStable, readyHostLeads, resumeBringsLeader, bestHostTakesOver
    case clusterReturnsToNormal, sickHostStopsFewJobs, sickClusterMovesOneRound

    // The job runs at most once, and only when it should.
    case jobsNeverOverlap, handOverWaitsForJob, handOverReachesUnits, stopGivesUpLease
    case unitsKeepTheirOrder, gateOpensWithinLease, stopIsRespected, jobsStayOff

    // The job runs at least once, and the hosts report it truthfully.
    case jobRunsAgain, jobSurvivesRipples, jobCrossesBrokenPath, jobEscapesProbe,
        stoppingJobIsServed
    case lostUnitsReturn, fruitlessMovesAreRare, votersKnowTimerRuns, jobStateIsTrue,
        hostsComeToRest

    /// Whether the property still holds after a disk was copied, or an older image was restored.
    ///
    /// A node may then contradict itself, so no majority proves anything. Alarms are true, and there
    /// need not be a leader, because a copy that was told of its twin stops voting. But hosts must
    /// notice the copies (R23), sessions must work, and each host must agree with its own disk.
    var holdsWithCopiedDisks: Bool {
        switch self {
        case .copiesAreNoticed, .copiesAreNotCounted, .toldHostsVoteNoMore, .livingCopiesAreFound,
            .whatIsSentIsRead, .whatIsCutShortIsRefused, .nothingIsHeardTwice,
            .onlyWhatWasSentIsHeard,
            .otherClustersGetNoWord, .recordsAreReadable, .durableThenSent, .failedHostsVoteNoMore,
            .watchHasNoGap:
            true
        default: false
        }
    }
}
