// SPDX-License-Identifier: Apache-2.0

import JobTypes
import Paxos

// The leader turns the commands of its `CommandQueue` into decrees, and sends the replies.

extension Replica {
    /// Whether this host leads and can propose.
    func acceptsCommands(at now: Instant) -> Bool { commandService(at: now) == .open }

    private func commandService(at now: Instant) -> CommandQueue.Service {
        guard leaseEnd(at: now) != nil else { return .notLeading }
        return phase == .holdingBallot ? .open : .awaitingBallot
    }

    mutating func handleLocalRequest(_ request: LocalRequest, at now: Instant) {
        switch request {
        case .restart(let grace): prepareRestart(grace: grace, at: now)
        case .report(let local):
            // The hold is the only part of a report on which safety depends (R18, release).
            leader.hold(local.isHeld)
            update(local, at: now)
        case .reportDisk(let canStore): self.canStore = canStore
        case .abortHandover(let why): abortHandover(why, at: now)
        case .stepDown(let why): stepDown(why, at: now)
        case .stop: stop(at: now)
        case .members(let members, let id):
            // `.resume` is only a placeholder, because `members` is applied instead of the command.
            open(Ask(id: id, command: .resume, force: true), members: members)
        case .command(let ask, let retriesIfPostponed):
            open(ask, retriesIfPostponed: retriesIfPostponed)
        // A command whose caller has stopped waiting must not be sent again, because it could then
        // take effect after that caller's next command.
        case .abandon(let id): close(id)
        }
    }

    mutating func handleAsk(_ ask: Ask, from node: NodeID, at now: Instant) {
        let queued = QueuedCommand(ask: ask, from: node)
        // The decoder refuses a command without a ticket.
        guard let ticket = ask.attempt?.ticket else { return }
        // An old ticket makes the command stale: this host may have refused the command already,
        // and lost that verdict through eviction or a restart.
        let isLate = queue.hasForgottenVerdict(since: ticket)
        enqueue(queued, isStale: isLate || !core.holds(ticket.ballot), at: now)
    }

    mutating func enqueue(_ queued: QueuedCommand, isStale: Bool = false, at now: Instant) {
        let outcome = queue.receive(
            queued,
            isStale: isStale,
            service: commandService(at: now),
            log: commandLog,
            until: now + settings.commandTimeout
        )
        if let outcome { reply(to: queued, outcome) }
    }

    mutating func refuse(_ queued: QueuedCommand, _ refusal: Outcome) {
        reply(to: queued, queue.refuse(queued, refusal))
    }

    private mutating func reply(to queued: QueuedCommand, _ outcome: Outcome) {
        handover.withdraw(.command(queued.id))
        if queued.isStop { return }
        let answer = AskAnswer(id: queued.id, outcome: outcome, ticket: queued.ask.attempt?.ticket)
        if queued.from == me { return handleAnswer(answer, from: me, at: lastStep) }
        queue.remember(outcome, of: queued.id, log: commandLog, at: lastStep)
        var after: RecordID?
        if case .done = outcome { after = core.recordState.after(.decided) }
        send(to: queued.from, .answer(answer), after: after)
    }

    /// Replies `noLeader` to all queued commands when this host gives up its ballots. A command
    /// that was already proposed may still be chosen, which its asker learns from the next decree.
    mutating func dropQueuedCommands() {
        for queued in queue.removeAll() { reply(to: queued, .noLeader) }
    }

    /// A decree that changes nothing, if `refuse` needs one to rule out an earlier proposal of a
    /// command.
    func emptyDecree(after decided: Decree) -> Decree? {
        guard queue.needsDecree else { return nil }
        var state = nextState(after: decided)
        state.cause = .settings
        return Decree(ifAny: state, digest: Hash.self)
    }

    /// Returns the decree for the first queued command that needs one. The commands before it are
    /// answered: they are refused, or already in force.
    mutating func nextCommandDecree(at now: Instant) -> Decree? {
        // A leader calls this at every step, and usually no command waits.
        guard !queue.waiting.isEmpty, let decided = learner.decided, leaseEnd(at: now) != nil
        else { return nil }
        while let queued = queue.next(during: handover, isHeld: leader.isHeld) {
            // While the command waited, a proposal of an earlier ballot may have carried it out.
            if let slot = commandLog.slot(of: queued.id) {
                reply(to: queued, .done(slot: slot))
                continue
            }
            do throws(Refused) {
                var state = try change(queued, from: decided, at: now)
                // A command that changes nothing is done without a new decree.
                if state.agrees(with: decided.state) {
                    reply(to: queued, .done(slot: decided.slot))
                    continue
                }
                if state.leader != me, leader.isHeld {
                    if let why = queued.abortedHandover { throw Refused(why) }
                    // The command's timeout begins only when the programs have ended.
                    queue.putBack(queued, until: now + settings.commandTimeout)
                    handover.endHolds(for: .command(queued.id))
                    if handover.waiters.isEmpty || queue.firstLabelChange == nil { return nil }
                    continue
                }
                state.cause = queued.isStop ? .stop : state.cause
                if queued.ask.command == .remove(name: queued.from.name) { state.cause = .left }
                state.initiator = .member(queued.from.name)
                state.lastRequest = queued.id
                guard
                    let decree = Decree(ifAny: state, within: Decree.changeLimit, digest: Hash.self)
                else { throw Refused("the decree would be too long; use fewer labels") }
                queue.begin(queued)
                return decree
            } catch {
                if error.isTemporary, !error.takesLong, now < queued.deadline {
                    queue.putBack(queued)
                    if error == .betterHostLags {
                        maintenance.scheduleCheck(by: min(queued.deadline, confirmationDeadline))
                    }
                    return nil
                }
                if queued.isStop { release(to: nil, at: now) }
                let why = error.reason
                refuse(queued, error.isTemporary ? .postponed(why) : .refused(why))
            }
        }
        return nil
    }

    private func change(
        _ queued: QueuedCommand,
        from decided: Decree,
        at now: Instant
    ) throws(Refused) -> ClusterState {
        guard isMember(queued.from) else {
            // A host that asks to leave may have missed that it was removed or forgotten.
            let name = queued.from.name
            let state = decided.state
            if queued.ask.command == .remove(name: name), state.member(named: name) == nil,
                !state.announced.contains(where: { $0.name == name })
            {
                return state
            }
            throw Refused(nonMember: queued.from)
        }
        var rules = rules(after: decided, at: now)
        rules.mayWait = now < queued.deadline
        rules.awaitsConfirmations = rules.mayWait && now < confirmationDeadline
        rules.isHeld = leader.isHeld
        var state = nextState(after: decided)
        guard let members = queued.members else {
            return try rules.change(state, by: queued.ask.command, force: queued.ask.force)
        }
        state.members = members
        state.cause = .settings
        state = try rules.checked(state, force: queued.ask.force)
        // An old list may show the leader as down, which only another leader would correct.
        if state.member(state.leader)?.isUp == false { throw Refused("the list is outdated") }
        return state
    }

    func rules(after decided: Decree, at now: Instant) -> ChangeRules {
        ChangeRules(
            leader: me,
            decided: decided,
            hosts: [ownHealth] + peers.map { health(of: $0, by: decided, at: now) },
            ranking: ranking(withObservers: true),
            joiners: admissions.joiners,
            needs: presentLeaseNeeds(at: now),
            limits: own.limits
        )
    }

    mutating func answerProposedCommand(_ decree: Decree, at now: Instant) {
        // Give a hand-over more time, because its successor must first confirm this decree.
        queue.setStopDeadline(until: now + settings.stopTimeout)
        queue.setDeadline(of: handover, until: now + settings.commandTimeout + settings.lease)
        guard let queued = queue.settle(by: decree) else { return }
        maintenance.beginTurn(until: now + settings.commandTimeout)
        reply(to: queued, .done(slot: decree.slot))
    }
}

extension Refused {
    package static let fullQueue = "too many commands wait; try again in a moment"

    init(nonMember node: NodeID) {
        self.init("\(node) is not a member of this cluster; ask on a host that is")
    }
}
