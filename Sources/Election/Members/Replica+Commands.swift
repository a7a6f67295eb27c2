// SPDX-License-Identifier: Apache-2.0

import Paxos

extension Replica {
    /// How long a leader waits for a condition of a command, and a follower for a silent leader.
    var orderPatience: Span { settings.heartbeat * 4 }
    private var forwardPatience: Span { settings.lease * 4 }

    func carriesOut(at now: Instant) -> Bool {
        leaseEnd(at: now) != nil && phase == .holdingBallot
    }

    mutating func asked(_ request: Request, at now: Instant) {
        switch request {
        case .stop: stop(at: now)
        case .restart(let grace): prepareRestart(grace: grace, at: now)
        case .held(let held):
            leader.hold(held)
            hurryIfUnready(at: now)
        case .ready(let ready):
            isReady = ready
            hurryIfUnready(at: now)
        case .units(let hasUnits): noteUnits(hasUnits)
        case .job(let state): noteJob(state, at: now)
        case .unreadyReason(let why): unreadyReason = why
        case .callOff(let why): callOffHandover(why, at: now)
        case .abdicate(let why): abdicate(why, at: now)
        case .members(let members, let id):
            guard carriesOut(at: now) else { return tell(.answered(id, .noLeader)) }
            // The list of members replaces the command, which has no effect here.
            let request = Ask(id: id, command: .resume, force: true)
            take(Order(ask: request, from: me, members: members), at: now)
        case .command(let request): asked(request, at: now)
        }
    }

    private mutating func asked(_ request: Ask, at now: Instant) {
        if carriesOut(at: now) { return take(Order(ask: request, from: me), at: now) }
        var request = request
        let leader = isHalted ? nil : heardLeader(at: now)?.leader
        do throws(Refused) {
            if let objection = request.command.objection { throw Refused(objection) }
            // A leader of an older release could not read `jobs=`, and would never reply.
            if case .settings(var change) = request.command, let jobs = change[.jobs], let leader,
                peer(leader)?.hasUnits == nil, settings.runsJobs
            {
                if jobs == 0 { throw Refused(olderHosts: [leader]) }
                change[.jobs] = nil
                request = Ask(id: request.id, command: .settings(change), force: request.force)
            }
            if request.command == .resume, try resume(by: request.id, under: leader, at: now) {
                return queue.doubt(request, of: me, until: now + forwardPatience)
            }
        } catch {
            return tell(.answered(request.id, .refused(error.sentence)))
        }
        guard let leader else { return tell(.answered(request.id, .noLeader)) }
        queue.forward(request, to: leader, patience: forwardPatience, at: now)
        ask(leader, .ask, .ask(request), at: now)
    }

    /// Lets this host become a candidate in spite of a pause, because even a leader that is still
    /// heard may have died. No message is needed: a pause restrains only candidates, and the voter
    /// guard (R8) protects a leader that lives.
    ///
    /// Returns whether only an election can carry out the command.
    private mutating func resume(
        by id: RequestID,
        under leader: NodeID?,
        at now: Instant
    ) throws(Refused) -> Bool {
        guard let decided = learner.decided, decided.leader != me, !isHalted else { return false }
        candidate.resumedBy = nil
        guard pauseEnd(at: now) != nil else { return false }
        if mayStand(by: decided) {
            candidate.resumedBy = id
        } else if leader == nil {
            let others = Succession.successors(of: decided).filter { $0 != me }.map(\.name)
            guard !others.isEmpty else {
                throw Refused("there is no leader, and only \(decided.leader) may lead; start it")
            }
            let names = others.joined(separator: " or ")
            throw Refused(
                "there is no leader, and \(me) may not lead; run 'electctl resume' on \(names)"
            )
        }
        return leader == nil
    }

    // Commands from other hosts, and their answers.

    mutating func handleAsk(_ ask: Ask, from node: NodeID, at now: Instant) {
        let order = Order(ask: ask, from: node)
        guard isMember(node) else {
            let why = "\(node) is not a member of this cluster; ask on a host that is"
            return send(to: node, .answer(AskAnswer(id: ask.id, outcome: .refused(why))))
        }
        // A copy of a command gets the same answer. The last command that an earlier leader carried
        // out is in the decree.
        if queue.contains(ask.id) { return }
        if let decided = learner.decided, decided.state.lastRequest == ask.id {
            return reply(to: order, .done(slot: decided.slot), after: recordState.after(.decided))
        }
        if let known = queue.answer(to: ask.id) {
            return send(to: node, .answer(known), after: recordState.after(.decided))
        }
        if carriesOut(at: now) { return take(order, at: now) }
        // A leader that has just restarted takes the next copy, as soon as it has a ballot.
        if leaseEnd(at: now) == nil { reply(to: order, .noLeader) }
    }

    mutating func handleAnswer(_ answer: AskAnswer, from node: NodeID, at now: Instant) {
        withPeer(node) { $0.requests.stopResending(.ask) }
        // Only one forwarded command at a time is repeated until it is answered.
        if let next = queue.next(for: node, after: answer.id) {
            ask(node, .ask, .ask(next), at: now)
        }
        guard queue.settle(by: answer, until: now + forwardPatience) else { return }
        if !queue.isForwarding { stopResending(.ask) }
        tell(.answered(answer.id, answer.outcome))
    }

    /// A decree names the command that it has carried out. The leader's answer may be lost.
    mutating func settleForwarded(by decree: Decree) {
        for answer in queue.settleForwarded(by: decree) {
            tell(.answered(answer.id, answer.outcome), after: recordState.after(.decided))
        }
        if !queue.isForwarding { stopResending(.ask) }
    }

    mutating func expireForwarded(at now: Instant) {
        guard queue.isForwarding else { return }
        for id in queue.expire(at: now, leader: heardLeader) { tell(.answered(id, .noLeader)) }
        if !queue.isForwarding { stopResending(.ask) }
    }

    // The leader.

    private mutating func take(_ order: Order, at now: Instant) {
        if queue.add(order, until: now + orderPatience) { return }
        reply(to: order, .postponed("too many commands wait; try again in a moment"))
    }

    mutating func reply(to order: Order, _ outcome: Outcome, after: RecordID? = nil) {
        if order.isStop { return }
        if order.from == me { return tell(.answered(order.id, outcome), after: after) }
        let answer = AskAnswer(id: order.id, outcome: outcome)
        // This host may lead again when the same command is repeated.
        if outcome != .noLeader { queue.remember(answer) }
        send(to: order.from, .answer(answer), after: after)
    }

    mutating func turnAwayCommands() {
        let (waiting, inHand) = queue.removeAll()
        for order in waiting { reply(to: order, .noLeader) }
        guard let order = inHand else { return }
        // A voter may have accepted the decree of this command, and another leader
        // may get it chosen.
        guard order.from == me, !order.isStop, !isHalted else { return reply(to: order, .noLeader) }
        queue.doubt(order.ask, of: me, until: lastStep + forwardPatience)
    }

    mutating func nextOrder(at now: Instant) -> Decree? {
        // A leader calls this at every step, and usually no command waits.
        guard !queue.waiting.isEmpty, let decided = learner.decided, leaseEnd(at: now) != nil
        else { return nil }
        while let order = queue.next() {
            do throws(Refused) {
                var state = try change(order, from: decided, at: now)
                // A command that changes nothing is done without a new decree.
                if state.agrees(with: decided.state) {
                    reply(to: order, .done(slot: decided.slot), after: recordState.after(.decided))
                    continue
                }
                if state.leader != me, waitForHolders(order, at: now) { return nil }
                state.cause = order.isStop ? .stop : state.cause
                if order.ask.command == .remove(name: order.from.name) { state.cause = .left }
                state.askedBy = order.from.name
                state.lastRequest = order.id
                guard
                    let decree = Decree(ifAny: state, within: Decree.changeLimit, digest: Hash.self)
                else { throw Refused("the decree would be too long; use fewer labels") }
                queue.begin(order)
                return decree
            } catch {
                if error.isTemporary, now < order.patience {
                    queue.putBack(order)
                    return nil
                }
                if order.isStop { release(to: nil, at: now) }
                let why = error.sentence
                reply(to: order, error.isTemporary ? .postponed(why) : .refused(why))
            }
        }
        return nil
    }

    private func change(
        _ order: Order,
        from decided: Decree,
        at now: Instant
    ) throws(Refused) -> ClusterState {
        let rules = rules(after: decided, at: now)
        var state = nextState(after: decided)
        guard let members = order.members else {
            return try rules.change(state, by: order.ask.command, force: order.ask.force)
        }
        (state.members, state.cause) = (members, .settings)
        return try rules.checked(state, force: order.ask.force)
    }

    func rules(after decided: Decree, at now: Instant) -> ChangeRules {
        var host = HostHealth(id: me, isHeard: true, isUpToDate: true, isReportNew: true)
        (host.versions, host.isReady) = (own.versions, isReady)
        (host.hasUnits, host.lacksJob) = (job.hasUnits, lacksJob(me))
        return ChangeRules(
            leader: me,
            decided: decided,
            hosts: [host] + peers.map { health(of: $0, slot: decided.slot, at: now) },
            joiners: maintenance.joiners,
            needs: presentLeaseNeeds(at: now),
            limits: own.limits
        )
    }

    func health(of peer: Peer, slot: Slot, at now: Instant) -> HostHealth {
        HostHealth(
            id: peer.id,
            isHeard: peer.isHeard(within: lately, at: now),
            isUpToDate: peer.durableSlot >= slot,
            isReportNew: peer.hasReported(within: settings.heartbeat * 2, at: now),
            streak: peer.heartbeatHistory.streak,
            versions: peer.versions,
            isReady: peer.isReady,
            hasUnits: peer.hasUnits,
            lacksJob: lacksJob(peer.id)
        )
    }

    mutating func settleOrder(_ decree: Decree, at now: Instant) {
        // The successor must have this decree on disk, and reports that with its next reply.
        queue.extendStop(until: now + stopPatience)
        guard let order = queue.settle(by: decree) else { return }
        reply(to: order, .done(slot: decree.slot), after: recordState.after(.decided))
    }
}
