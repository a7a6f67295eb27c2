// SPDX-License-Identifier: Apache-2.0

import Election
import Paxos

// The entry points of the safety checks. The world calls each function at one kind of moment, and
// the function checks the properties that can break at that moment.

extension World {
    /// Checks a step of a replica, before its effects are carried out.
    func checkStep(of host: Int, _ process: DaemonProcess, _ input: Input, _ effects: Effects) {
        copiesAreNoticed(by: host, effects)
        // The transcript also has the messages that wait for the disk, and those of a host to
        // itself.
        guard let transcript = process.replica.transcript else { return }
        checkNewProposal(of: host, in: transcript)
        checkOtherClustersGetNoReply(from: host, transcript)
        copiesAreNotCounted(by: host, transcript)
        checkProofClauses(on: host, process, input, transcript)
    }

    /// Checks a host after all effects of a step have been carried out.
    func checkAfterEffects(on host: Int, _ process: DaemonProcess) {
        if !process.replica.holdsEvents { watchHasNoGap(on: host) }
        checkToldHostHasWithdrawn(host)
        currentListsAreFresh(on: host)
    }

    /// Checks a lease page that has changed, which is the only way for a lease to begin.
    func checkPage(of host: Int) {
        leasesNeverOverlap(on: host)
        oneLeaderPerEpoch(on: host)
        newestDecreeNamesTheLeader(on: host)
        observersNeverCount(on: host)
        checkCopiesGiveNoLease(to: host)
        publishedNeverExceedsDecided(on: host)
        epochsNeverGoBack(on: host)
        epochsNeverGoBackOnAHost(host)
        tokensAreNeverShared(on: host)
    }

    /// Checks a message that leaves a host, and notes its sender if the cluster is a recovered one.
    func checkSent(_ envelope: Envelope, by host: Int) {
        let message = envelope.message
        let cluster = clusterIndex(named: message.cluster)
        failedHostsVoteNoMore(host, sending: message)
        toldHostsVoteNoMore(host, sending: message)
        if cluster != Self.firstCluster { histories[cluster].senders.insert(hosts[host].node) }
        guard let stored = hosts[host].recordBox else {
            return checkSentWithoutRecord(message, by: host)
        }
        durableThenSent(message, by: host, stored: stored, in: cluster)
        checkSentDecrees(in: message, by: host, in: cluster)
    }

    /// Checks the new contents of a disk, which may make a decree chosen.
    func checkRecord(of host: Int) {
        guard let record = hosts[host].record else { return }
        if let proposal = record.accepted {
            let decree = proposal.value
            let cluster = clusterIndex(of: decree)
            histories[cluster].recordProposal(decree)
            recordVote(
                of: record.node,
                for: decree.id,
                slot: decree.slot,
                ballot: proposal.ballot,
                in: cluster
            )
        }
        decreesStay(in: record)
        if let decided = record.decided {
            recordSteadyFounders(storedOn: host)
            chosenNeverChanges(decided, seenAs: .recorded, on: host)
            histories[clusterIndex(of: decided)].storedSlots[record.node] = decided.slot
        }
        promisesSurvive(in: record)
    }

    /// Checks a decree that has just become chosen.
    func checkNewestDecree(in cluster: Int) {
        votersSpeakTheVersion(in: cluster)
        guard let new = histories[cluster].newest, let old = histories[cluster].chosen(new.slot - 1)
        else {
            return
        }
        checkCommand(of: new, after: old)
        checkMembers(of: new, after: old)
    }

    /// Checks an event that a replica emits.
    func checkEvent(_ event: Event, on host: Int) {
        noFalseAlarm(event, on: host)
        switch event {
        case .candidacy(let ballot): ballotsAreNew(ballot)
        case .superseded(let survivor): checkGivingWay(of: host, to: survivor)
        case .leads: checkLeaderBesideSurvivor(host)
        case .answered(let id, let outcome): resultsAreTrue(outcome, of: id, on: host)
        case .removed:
            removedVotersStay(host)
            checkForgottenHostStays(host)
        default: break
        }
    }
}
