// SPDX-License-Identifier: Apache-2.0

import ElectTypes
import Paxos

// Sends the commands of `PendingCommands` to the leader, and reports their results.

extension Replica {
    /// Whether this host has asked for its own removal. Such a host never joins again by itself, so
    /// the daemon must save this across restarts.
    public var hasAskedToLeave: Bool { commands.hasAskedToLeave }

    mutating func open(_ ask: Ask, members: [MemberEntry]? = nil, retriesIfPostponed: Bool = false)
    {
        if let objection = ask.command.objection {
            return emit(.answered(ask.id, .refused(objection)))
        }
        let command = PendingCommand(
            ask,
            members: members,
            retriesIfPostponed: retriesIfPostponed,
            in: learner.slot
        )
        guard !isHalted, commands.open(command) else { return emit(.answered(ask.id, .noLeader)) }
    }

    /// Whether a process that stops should still wait for the results of its commands.
    func hasPendingResults(at now: Instant) -> Bool {
        now < commands.end && (!commands.isEmpty || outgoing.holdsAnswer)
    }

    // Sending.

    /// Sends each command that waits for a leader, or that was sent to an earlier one.
    mutating func advanceCommands(at now: Instant) {
        // This runs at every step, and usually no command is open.
        guard !commands.isEmpty else { return }
        if commands.end <= now { closeAllCommands() }
        for command in commands.all {
            switch nextAction(for: command, at: now) {
            case .wait: break
            case .close(let outcome): close(command.id, outcome)
            case .send(let queued, let leader, let former):
                if let former, former != leader { stopResending(.ask, to: former) }
                if leader == me {
                    enqueue(queued, at: now)
                } else {
                    ask(leader, .ask, .ask(queued.ask), at: now)
                }
            }
        }
    }

    private mutating func nextAction(for command: PendingCommand, at now: Instant)
        -> PendingCommand.Action
    {
        let situation = PendingCommand.Situation(
            me: me,
            decided: learner.decided,
            target: commandTarget(at: now),
            isJoining: isJoining,
            isMemberOnDisk: core.recordState.keepsMembership(of: me),
            isStopping: isStopping
        )
        if command.isResume, situation.target == nil, let refusal = objectionToResume(at: now) {
            return .close(command.outcome(ifRefused: refusal))
        }
        return commands.advance(command.id, in: situation, at: now)
    }

    /// The leader of the newest decree, if it can take commands.
    private func commandTarget(at now: Instant) -> (leader: NodeID, ticket: Ticket)? {
        if acceptsCommands(at: now), let ballot = core.ballots.last?.ballot {
            return (me, Ticket(ballot: ballot, sentAt: .zero))
        }
        guard let heard = heardLeader(at: now), heard.leader != me,
            heard.leader == learner.decided?.leader
        else { return nil }
        return (heard.leader, heard.ticket)
    }

    private mutating func retransmitOldest() {
        stopResending(.ask)
        guard !isHalted, let next = commands.nextToRetransmit(from: me) else { return }
        if let passed = next.passed { send(to: next.leader, .ask(passed)) }
        ask(next.leader, .ask, .ask(next.ask), at: lastStep)
    }

    // Results.

    mutating func handleAnswer(_ answer: AskAnswer, from node: NodeID, at now: Instant) {
        let later = now + settings.heartbeat
        let answered = commands.receive(answer, from: node, in: learner.slot, retryAt: later)
        guard let (id, result) = answered else { return }
        if let result { close(id, result) } else { retransmitOldest() }
    }

    /// Adds a newly learned decree to the log, and completes the commands that it shows to be done.
    mutating func completeCommands(by decree: Decree, after previous: Decree?) {
        commandLog.record(decree, after: previous)
        for id in commands.all.map(\.id).reversed() {
            if let done = commands.update(id, by: decree, log: commandLog, me: me) {
                close(id, done)
            }
        }
    }

    /// Ends a command, and reports this outcome, or else the one that it has so far.
    mutating func close(_ id: RequestID, _ outcome: Outcome? = nil) {
        guard let (outcome, wasSent) = commands.close(id, outcome) else { return }
        var after: RecordID?
        if case .done = outcome { after = core.recordState.after(.decided) }
        if wasSent { retransmitOldest() }
        emit(.answered(id, outcome), after: after)
    }

    mutating func closeAllCommands() {
        for command in commands.all { close(command.id) }
    }

    // The end of a pause.

    /// If a `resume` is open on this host, carries it out in the same decree that makes this host
    /// the leader.
    mutating func resumeByElection(_ state: inout ClusterState) {
        guard state.pause != nil, let ballot = core.ballots.last?.ballot,
            let id = commands.proposeResume(in: learner.slot, epoch: state.epoch, under: ballot)
        else { return }
        retransmitOldest()
        if state.reason == nil { state.initiator = .member(me.name) }
        state.pause = nil
        state.lastRequest = id
    }

    /// Why a `resume` cannot succeed here while there is no leader. A host can then end a pause only
    /// by getting elected, so it must be allowed to lead.
    private func objectionToResume(at now: Instant) -> Refused? {
        guard let decided = learner.decided, decided.leader != me, !mayStand(by: decided),
            pauseEnd(at: now) != nil
        else { return nil }
        let others = Succession.successors(of: decided).filter { $0 != me }.map(\.name)
        guard !others.isEmpty else {
            return Refused("there is no leader, and only \(decided.leader) may lead; start it")
        }
        let names = others.joined(separator: " or ")
        return Refused(
            "there is no leader, and \(me) may not lead; run \(command: "electctl resume") on \(names)"
        )
    }
}
