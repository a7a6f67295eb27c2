// SPDX-License-Identifier: Apache-2.0

import Election
import Paxos
import RecordFormat

// Each property is a function with its name. It is checked in true time, at the only moments at
// which it can break.

extension World {
    /// The disk has new contents, which may make a decree chosen.
    func checkRecord(_ host: Int) {
        guard let record = hosts[host].record else { return }
        if let proposal = record.accepted {
            let own = cluster(of: proposal.value)
            histories[own].record(proposal.value)
            accepted(
                record.node,
                proposal.ballot,
                proposal.value.slot,
                proposal.value.id,
                in: own
            )
        }
        if let decided = record.decided {
            chosenNeverChanges(decided, "recorded", by: host)
            let own = cluster(of: decided)
            histories[own].stored.set(decided.slot, of: record.node)
        }
        promisesSurvive(record)
    }

    private func accepted(
        _ node: NodeID,
        _ ballot: Ballot,
        _ slot: Slot,
        _ id: DecreeID,
        in cluster: Int
    ) {
        let known = histories[cluster].highest
        if let wrong = histories[cluster].accepted(node, ballot, slot, id) {
            violate(wrong.property, wrong.detail)
        }
        guard histories[cluster].highest > known else { return }
        votersSpeakTheVersion(in: cluster)
        checkChange(in: cluster)
    }

    /// A decree that a host takes as decided was chosen, and its slot never holds another one.
    func chosenNeverChanges(_ decree: Decree, _ how: String, by host: Int) {
        guard let chosen = histories[cluster(of: decree)].chosen(decree.slot) else {
            return violate(
                "chosenNeverChanges",
                "slot \(decree.slot) was \(how) by \(hosts[host].node) and is not chosen"
            )
        }
        if chosen.id != decree.id {
            violate(
                "chosenNeverChanges",
                "slot \(decree.slot): \(GlobalHistory.text(decree)) was \(how) by "
                    + "\(hosts[host].node), chosen is \(GlobalHistory.text(chosen))"
            )
        }
    }

    /// No record forgets a ballot that its owner has promised.
    /// R4, sync before reply.
    private func promisesSurvive(_ record: Record) {
        let word = history.word(of: record.node)
        if record.promised < word {
            violate(
                "promisesSurvive",
                "\(record.node) promised \(word) and remembers \(record.promised)"
            )
        }
    }

    /// A start finds everything that the host relied on.
    func memoryIsKept(_ host: Int, _ record: Record) {
        if record.id < hosts[host].stored {
            violate(
                "memoryIsKept",
                "\(hosts[host].node) had \(hosts[host].stored) on disk and finds \(record.id)"
            )
        }
    }

    /// Damage and failed syncs destroy a memory, crashes never do.
    func lostMemoryHasACause(_ host: Int, _ lost: StateLoss) {
        if !hosts[host].hasDamagedCopy, !hosts[host].hasFailed {
            violate("lostMemoryHasACause", "\(hosts[host].node): \(lost.reason)")
        }
    }

    /// A host with a failed disk does not vote.
    /// R4, sync before reply.
    private func failedHostsVoteNoMore(_ host: Int, _ message: Message) {
        guard hosts[host].process?.hasHeardOfFailure ?? false else { return }
        switch message.body {
        case .promise, .accepted, .ack, .prepare, .accept, .heartbeat:
            violate("failedHostsVoteNoMore", "\(hosts[host].node) says \(message)")
        default: break
        }
    }

    /// A message leaves only when its content is on disk (R4), and contradicts no earlier promise.
    ///
    /// After a failed sync of the only whole copy, the disk holds nothing. Then the host may still
    /// greet, exchange inventories, reply that a command was not executed, or release its ballots
    /// (R18, release): the next process is a new node (R2, identity), which cannot use them.
    func checkSent(_ host: Int, _ envelope: Envelope) {
        let node = hosts[host].node
        failedHostsVoteNoMore(host, envelope.message)
        toldHostsVoteNoMore(host, envelope.message)
        let own = cluster(named: envelope.message.cluster)
        if own > 0 { histories[own].senders.insert(node) }
        guard let memory = hosts[host].memory else {
            switch envelope.message.body {
            case .hello, .inventory, .inventoryAck: if hosts[host].hasFailed { return }
            default: break
            }
            if hosts[host].process?.hasHeardOfFailure ?? false, envelope.message.body.givesUp {
                return
            }
            return violate("durableThenSent", "\(node) has no record, and says \(envelope.message)")
        }
        switch envelope.message.body {
        case .promise(let reply):
            checkPromiseIsDurable(node, reply.promise.ballot, memory.record.promised, "promise")
        case .accepted(let reply):
            let ballot = reply.accepted.ballot
            let slot = reply.accepted.slot
            checkPromiseIsDurable(node, ballot, memory.record.promised, "accepted")
            accepted(node, ballot, slot, reply.decree, in: own)
            let isHeld =
                (memory.record.decided?.slot ?? 0) >= slot
                || (memory.record.accepted.map { $0.value.slot == slot && $0.ballot >= ballot }
                    ?? false)
            if !isHeld {
                violate("durableThenSent", "\(node) says accepted \(ballot) and has not")
            }
        case .ack(let ack) where ack.lease > .zero:
            checkPromiseIsDurable(node, ack.ballot, memory.record.promised, "ack")
            if memory.record.maxLease < ack.lease {
                violate(
                    "durableThenSent",
                    "\(node) grants \(ack.lease) and remembers \(memory.record.maxLease) at most"
                )
            }
        case .prepare(let request):
            if request.prepare.ballot > memory.record.promised {
                violate(
                    "durableThenSent",
                    "\(node) prepares \(request.prepare.ballot), on disk is \(memory.record.promised)"
                )
            }
        case .accept(let request): histories[own].record(request.accept.value)
        case .decided(let decree): chosenNeverChanges(decree, "sent", by: host)
        default: break
        }
        if envelope.message.slot > histories[own].highest {
            violate("chosenNeverChanges", "\(node) shows slot \(envelope.message.slot)")
        }
        announce(envelope.message.slot, in: own)
    }

    private func checkPromiseIsDurable(
        _ node: NodeID,
        _ ballot: Ballot,
        _ remembered: Ballot,
        _ what: String
    ) {
        if remembered < ballot {
            violate(
                "durableThenSent",
                "\(node) says \(what) \(ballot), on disk is \(remembered)"
            )
        }
        if let before = history.recordPromise(node, ballot) {
            violate("promisesSurvive", "\(node) says \(what) \(ballot) after \(before)")
        }
    }

    /// Some events must not occur in a world without copied disks and foreign clusters.
    func checkEvent(_ host: Int, _ event: Event) {
        switch event {
        case .otherCluster where histories.count > 1: break
        // A founder that has heard nothing since may have been removed, or a recovery left it out.
        case .foundedBefore where plan.spares > 0 || histories.count > 1: break
        case .olderImage, .olderImageOf, .copied, .otherCluster, .chosenTwice, .contradiction,
            .listsDiffer,
            .foundedBefore:
            violate("noFalseAlarm", "\(hosts[host].node): \(event)")
        case .notBlank where !hasLostDisks:
            violate("noFalseAlarm", "\(hosts[host].node): \(event)")
        case .candidacy(let ballot): ballotsAreNew(ballot)
        case .superseded(let survivor): checkGivingWay(of: host, to: survivor)
        case .leads: checkLeader(host)
        case .answered(let id, let outcome): resultsAreTrue(id, outcome, on: host)
        case .removed:
            goesNotTooEarly(host)
            forgottenHostsStay(host)
        default: break
        }
    }

    /// R22, leaving.
    private func goesNotTooEarly(_ host: Int) {
        guard let decree = hosts[host].record?.decided,
            let before = histories[cluster(of: decree)].chosen(decree.slot - 1),
            before.quorum.contains(hosts[host].node)
        else { return }
        // A voter may have lost its disk since it reported the decree.
        let stored = histories[cluster(of: decree)].stored
        if !decree.quorum.isMet(where: { stored[$0] ?? 0 >= decree.slot }) {
            violate(
                "removedVotersStay",
                "\(hosts[host].node) exits before the new voters have slot \(decree.slot) on disk"
            )
        }
    }
}

extension Message.Body {
    fileprivate var givesUp: Bool {
        switch self {
        case .release: true
        case .answer(let answer):
            if case .done = answer.outcome { false } else { true }
        default: false
        }
    }
}

extension World {
    /// A lease can begin only when a page is written.
    func checkPage(_ host: Int) {
        leasesNeverOverlap(host)
        oneLeaderPerEpoch(host)
        newestDecreeNamesTheLeader(host)
        observersNeverCount(host)
        copiesGiveNoLease(host)
        publishedNeverExceedsDecided(host)
        epochsNeverGoBack(host)
        epochsNeverGoBackOnAHost(host)
        tokensAreNeverShared(host)
    }

    /// Applications of two hosts never believe at the same time that they lead.
    func leasesNeverOverlap(_ host: Int) {
        guard leads(host) else { return }
        let own = cluster(of: hosts[host].page.decree)
        for other in hosts.indices where other != host && leads(other) {
            // Each cluster has its own leader and its own epochs.
            guard cluster(of: hosts[other].page.decree) == own, !mayOverlap(host, other) else {
                continue
            }
            violate(
                "leasesNeverOverlap",
                "\(hosts[host].node) takes epoch \(hosts[host].page.decree?.epoch ?? 0) while "
                    + "\(hosts[other].node) holds \(hosts[other].page.decree?.epoch ?? 0)"
            )
        }
    }

    /// Whether the older lease is counted as in release 0.1.0: too long while a clock is slewed.
    func mayOverlap(_ host: Int, _ other: Int) -> Bool {
        let epochs = [host, other].map { hosts[$0].page.decree?.epoch ?? 0 }
        return hosts[epochs[0] < epochs[1] ? host : other].countsByDrift
    }

    /// Whether a reader of the host's page concludes that the host leads.
    func leads(_ host: Int) -> Bool {
        let page = hosts[host].page
        return page.standing == .leader && page.boot == hosts[host].boot
            && local(host) < page.validUntil
    }

    /// An epoch never has two leaders.
    func oneLeaderPerEpoch(_ host: Int) {
        guard leads(host), let decree = hosts[host].page.decree else { return }
        guard decree.leader == hosts[host].node else {
            return violate(
                "oneLeaderPerEpoch",
                "\(hosts[host].node) leads by a decree of \(decree.leader)"
            )
        }
        let own = cluster(of: decree)
        if let before = histories[own].led(hosts[host].node, epoch: decree.epoch) {
            violate(
                "oneLeaderPerEpoch",
                "epoch \(decree.epoch) was led by \(before), now by \(hosts[host].node)"
            )
        }
    }

    /// The epoch that an identity publishes never goes back.
    func epochsNeverGoBack(_ host: Int) {
        guard let decree = hosts[host].page.decree else { return }
        let node = hosts[host].node
        if let before = history.published(node, slot: decree.slot, epoch: decree.epoch) {
            violate(
                "epochsNeverGoBack",
                "\(node) published slot \(before.slot) epoch \(before.epoch), then slot "
                    + "\(decree.slot) epoch \(decree.epoch)"
            )
        }
    }

    /// A host never shows a leader of an older epoch, even after a lost disk.
    /// R5d, also after the host has lost its disk.
    func epochsNeverGoBackOnAHost(_ host: Int) {
        let page = hosts[host].page
        guard page.standing != .unsure, let decree = page.decree else { return }
        let own = cluster(of: decree)
        // A host that was set up again may have joined a cluster that does not know the last one.
        let isRelated =
            own == hostRecords[host].shownCluster
            || histories[own].parent == hostRecords[host].shownCluster
        if isRelated, decree.epoch < hostRecords[host].shownEpoch {
            violate(
                "epochsNeverGoBackOnAHost",
                "n\(host + 1) shows epoch \(decree.epoch) after \(hostRecords[host].shownEpoch)"
            )
        }
        hostRecords[host].shownEpoch = decree.epoch
        hostRecords[host].shownCluster = own
    }

    /// Only votes and grants of voters make a majority.
    /// R14, who leads.
    func observersNeverCount(_ host: Int) {
        guard !restsOnGrants(host), let process = hosts[host].process else { return }
        let grants = process.grants.map { "\($0.node) until \($0.value.nanoseconds)" }
        violate(
            "observersNeverCount",
            "\(hosts[host].node) leads until \(hosts[host].page.validUntil.nanoseconds) by the "
                + "grants of \(grants), no majority of the voters"
        )
    }

    /// Whether grants of a majority last as long as a leader's page says, or its lease is
    /// inherited. True for other hosts.
    ///
    /// The replica may lead by a newer decree, which the page does not show until it is on disk
    /// (R5b). So the voters of newer decrees of the same epoch count as well.
    func restsOnGrants(_ host: Int) -> Bool {
        guard leads(host), let process = hosts[host].process, let decree = hosts[host].page.decree
        else { return true }
        let node = hosts[host].node
        let end = hosts[host].page.validUntil
        func isGranted(by quorum: Quorum) -> Bool {
            quorum.isMet { voter in
                voter == node || process.grants[voter].map { $0 >= end } ?? false
            }
        }
        if process.inherited == end || isGranted(by: decree.quorum) { return true }
        return histories[cluster(of: decree)].chosen.contains {
            $0.slot > decree.slot && $0.epoch == decree.epoch && isGranted(by: $0.quorum)
        }
    }

    /// A host publishes only what is on its disk.
    /// R5b, learned decrees.
    ///
    /// After a failed sync of the only whole copy, nothing is on disk. The page may then keep the
    /// decree that it showed before, but must be withdrawn once the process knows of the failure.
    func publishedNeverExceedsDecided(_ host: Int) {
        guard let decree = hosts[host].page.decree else { return }
        if hosts[host].memory == nil, hosts[host].hasFailed, let process = hosts[host].process,
            hosts[host].page.standing == .unsure || !process.hasHeardOfFailure,
            history.shown(hosts[host].node) == decree.slot
        {
            return
        }
        guard let held = hosts[host].memory?.record.decided, held.slot >= decree.slot else {
            return violate(
                "publishedNeverExceedsDecided",
                "\(hosts[host].node) publishes slot \(decree.slot) and holds "
                    + "\(hosts[host].record?.decided?.slot ?? 0)"
            )
        }
        chosenNeverChanges(decree, "published", by: host)
    }
}

// No host changes the voters, not even by force, unless a majority of the new ones has reported the
// newest decree within two heartbeats (hazard 7):
//
//     slot 7   voters n1 n2 n3          n3 ── ack: holds 7 ──▶ n1
//     slot 8   voters n1 n3 n4          made by n1: itself and n3 are two of three
//
// The check uses only what the proposer has heard: no host knows whether these voters are still up.

/// The highest stored slot that a node has reported, and when it last reported.
struct Report: Hashable {
    var slot: Slot
    var at: Instant
}

extension World {
    func recordReport(_ host: Int, _ process: Process, of slot: Slot, by node: NodeID) {
        let now = local(host)
        process.reports.change(node, from: Report(slot: slot, at: now)) { report in
            report.slot = max(report.slot, slot)
            report.at = now
        }
    }

    /// Before a change of the voters, a majority of the new ones has reported that it holds the
    /// newest decree.
    /// Checks when the decree is proposed, not when the proposer's disk lets its messages go. A
    /// recovered value is exempt, because it must not change (R13, proposing).
    func newVotersAnswer(_ host: Int, _ said: Effects) {
        let proposals = said.messages.lazy.compactMap { envelope in
            if case .accept(let request) = envelope.message.body {
                request.accept.value
            } else {
                nil
            }
        }
        guard let value = proposals.first, let process = hosts[host].process,
            process.made != value.id,
            let before = histories[cluster(of: value)].chosen(value.slot - 1)
        else { return }
        process.made = value.id
        guard !histories[cluster(of: value)].knows(value.id) else { return }
        successorsAreLive(host, proposing: value, after: before)
        guard value.quorum != before.quorum else { return }
        let now = local(host)
        let node = hosts[host].node
        let window = before.state.settings.heartbeat * 2
        let isAnswered = value.quorum.isMet { voter in
            voter == node
                || process.reports[voter].map { $0.slot >= before.slot && now - $0.at <= window }
                    ?? false
        }
        if isAnswered { return }
        violate(
            "newVotersAnswer",
            "\(node) makes slot \(value.slot) (\(value.state.cause)), and has not heard lately of a "
                + "majority of \(value.quorum.voters) that they hold slot \(before.slot)"
        )
    }
}
