// SPDX-License-Identifier: Apache-2.0

import Paxos

// The leader carries out commands (R26, commands). `Replica+Asking.swift` is the other side.

extension Replica {
    func carriesOut(at now: Instant) -> Bool {
        leaseEnd(at: now) != nil && phase == .holdingBallot
    }

    mutating func asked(_ request: Request, at now: Instant) {
        switch request {
        case .restart(let grace): prepareRestart(grace: grace, at: now)
        case .job(.update(let local)): update(local, at: now)
        case .job(.abort(let why)): abortHandover(why, at: now)
        case .job(.stepDown(let why)): stepDown(why, at: now)
        case .job(.stop): stop(at: now)
        case .members(let members, let id):
            // The list of members replaces the command, which has no effect here.
            open(Ask(id: id, command: .resume, force: true), members: members)
        case .command(let ask, let retriesIfPostponed):
            open(ask, retriesIfPostponed: retriesIfPostponed)
        case .abandon(let id): abandon(id)
        }
    }

    mutating func handleAsk(_ ask: Ask, from node: NodeID, at now: Instant) {
        let order = Order(ask: ask, from: node)
        guard let ticket = ask.attempt?.ticket else { return enqueue(order, at: now) }
        // This host may have forgotten that it refused an earlier copy, in this run or another one.
        let isLate = queue.forgottenUntil.map { ticket.sentAt <= $0 } ?? false
        enqueue(order, isStale: isLate || !leader.holds(ticket.ballot), at: now)
    }

    /// Queues a command, making sure that it takes effect at most once. A duplicate gets the
    /// earlier result. If this host cannot tell whether the command is a duplicate, it replies
    /// `noLeader`, and the asker tries again.
    mutating func enqueue(_ order: Order, isStale: Bool = false, at now: Instant) {
        if queue.update(order.ask) { return }
        if let slot = commandLog.slot(of: order.id) { return reply(to: order, .done(slot: slot)) }
        // A leader that has just restarted takes a later copy, as soon as it has a ballot.
        if leaseEnd(at: now) != nil, !carriesOut(at: now) { return }
        let isCleared = order.ask.attempt.map { commandLog.isComplete(after: $0.since) } ?? true
        guard carriesOut(at: now), isCleared else { return reply(to: order, .noLeader) }
        if let verdict = queue.verdict(on: order.id) { return reply(to: order, verdict) }
        guard !isStale else { return reply(to: order, .noLeader) }
        if queue.add(order, until: now + settings.commandTimeout) { return }
        refuse(order, .postponed("too many commands wait; try again in a moment"))
    }

    /// Refuses a command, which guarantees that it will never take effect. If an earlier ballot may
    /// have proposed the command, that guarantee needs another decree to be chosen in that slot
    /// first. Until then the reply is `noLeader`, so that the asker tries again.
    mutating func refuse(_ order: Order, _ refusal: Outcome) {
        guard order.ask.attempt?.mayBeProposed ?? false, !queue.hasChosen else {
            return reply(to: order, refusal)
        }
        queue.needsDecree = true
        reply(to: order, .noLeader)
    }

    private mutating func reply(to order: Order, _ outcome: Outcome) {
        handover.withdraw(.command(order.id))
        if order.isStop { return }
        let answer = AskAnswer(id: order.id, outcome: outcome, ticket: order.ask.attempt?.ticket)
        if order.from == me { return handleAnswer(answer, from: me, at: lastStep) }
        if outcome != .noLeader, commandLog.slot(of: order.id) == nil {
            queue.remember(outcome, of: order.id, at: lastStep)
        }
        var after: RecordID?
        if case .done = outcome { after = recordState.after(.decided) }
        send(to: order.from, .answer(answer), after: after)
    }

    /// Replies `noLeader` to all queued commands when this host gives up its ballots. A command
    /// that was already proposed may still be chosen, which its asker learns from the next decree.
    mutating func turnAwayCommands() {
        for order in queue.removeAll() { reply(to: order, .noLeader) }
    }

    /// A decree that changes nothing, if `refuse` needs one to rule out an earlier proposal of a
    /// command.
    func emptyDecree(after decided: Decree) -> Decree? {
        guard queue.needsDecree else { return nil }
        var state = nextState(after: decided)
        state.cause = .settings
        return Decree(ifAny: state, digest: Hash.self)
    }

    mutating func nextOrder(at now: Instant) -> Decree? {
        // A leader calls this at every step, and usually no command waits.
        guard !queue.waiting.isEmpty, let decided = learner.decided, leaseEnd(at: now) != nil
        else { return nil }
        while let order = queue.next() {
            // While the command waited, a proposal of an earlier ballot may have carried it out.
            if let slot = commandLog.slot(of: order.id) {
                reply(to: order, .done(slot: slot))
                continue
            }
            do throws(Refused) {
                var state = try change(order, from: decided, at: now)
                // A command that changes nothing is done without a new decree.
                if state.agrees(with: decided.state) {
                    reply(to: order, .done(slot: decided.slot))
                    continue
                }
                if state.leader != me, leader.isHeld {
                    // The command's timeout begins only when the programs have ended.
                    queue.putBack(order, until: now + settings.commandTimeout)
                    handover.endJob(for: .command(order.id))
                    return nil
                }
                state.cause = order.isStop ? .stop : state.cause
                if order.ask.command == .remove(name: order.from.name) { state.cause = .left }
                state.initiator = .member(order.from.name)
                state.lastRequest = order.id
                guard
                    let decree = Decree(ifAny: state, within: Decree.changeLimit, digest: Hash.self)
                else { throw Refused("the decree would be too long; use fewer labels") }
                queue.begin(order)
                return decree
            } catch {
                if error.isTemporary, !error.takesLong, now < order.deadline {
                    queue.putBack(order)
                    return nil
                }
                if order.isStop { release(to: nil, at: now) }
                let why = error.sentence
                refuse(order, error.isTemporary ? .postponed(why) : .refused(why))
            }
        }
        return nil
    }

    private func change(
        _ order: Order,
        from decided: Decree,
        at now: Instant
    ) throws(Refused) -> ClusterState {
        guard isMember(order.from) else {
            // A host that asks to leave may have missed that it was removed or forgotten.
            let name = order.from.name
            let state = decided.state
            if order.ask.command == .remove(name: name), state.member(named: name) == nil,
                !state.announced.contains(where: { $0.name == name })
            {
                return state
            }
            throw Refused(nonMember: order.from)
        }
        var rules = rules(after: decided, at: now)
        rules.mayWait = now < order.deadline
        var state = nextState(after: decided)
        guard let members = order.members else {
            return try rules.change(state, by: order.ask.command, force: order.ask.force)
        }
        state.members = members
        state.cause = .settings
        return try rules.checked(state, force: order.ask.force)
    }

    func rules(after decided: Decree, at now: Instant) -> ChangeRules {
        ChangeRules(
            leader: me,
            decided: decided,
            hosts: [ownHealth] + peers.map { health(of: $0, by: decided, at: now) },
            placement: placement(withObservers: true),
            joiners: maintenance.joiners,
            needs: presentLeaseNeeds(at: now),
            limits: own.limits
        )
    }

    mutating func settleOrder(_ decree: Decree, at now: Instant) {
        // The successor must have this decree on disk, and reports that with its next reply.
        queue.extendStop(until: now + settings.stopTimeout)
        guard let order = queue.settle(by: decree) else { return }
        reply(to: order, .done(slot: decree.slot))
    }
}

extension Refused {
    init(nonMember node: NodeID) {
        self.init("\(node) is not a member of this cluster; ask on a host that is")
    }
}
