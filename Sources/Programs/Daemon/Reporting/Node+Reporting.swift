// SPDX-License-Identifier: Apache-2.0

import Systemd
internal import Control
internal import Election
internal import Linux
internal import Paxos

extension Node {
    // MARK: Publishing

    /// Wakes the event loop to withdraw an expired answer, and to refresh the status files when no
    /// heartbeats wake it.
    var publisherTimer: Timer {
        Timer("the published answer") { [unowned self] in
            let published = reporter.publisher.published
            let refresh = reporter.publisher.refreshAt(lease) + lease / 4
            return published.standing == .unsure ? refresh : min(refresh, published.validUntil)
        }
    }

    /// Withdraws an expired answer. Call this first after any wait, because the process may have
    /// been suspended beyond the end of its lease.
    func withdrawIfExpired() {
        let now = Instant.now()
        if reporter.publisher.hasExpired(at: now) { withdraw(because: nil, at: now) }
    }

    /// Replaces the published answer when this host stops leading or loses its leader.
    func withdraw(because cause: String?, at now: Instant = .now()) {
        let answer = replica.answer(at: now)
        reporter.publisher.withdraw(to: answer, at: now)
        if answer.standing != .leader { job.leadershipWithdrawn() }
        writeFiles(at: now)
        control?.answerChanged()
        let text = "withdrawn: this host now says \(answer.standing)"
        emit(kind: "withdrawn", cause: cause ?? "expired", text: text)
    }

    func publish() {
        let now = Instant.now()
        let before = reporter.publisher.published
        let answer = replica.answer(at: now)
        let renewedAt = replica.renewedAt
        if answer.standing != .unsure {
            reporter.leaderKnownUntil = answer.validUntil
            reporter.successorDue = nil
            let listEnd = replica.inspect { $0.membersUntil }
            reporter.history.confirm(answer.decree?.slot ?? 0, until: listEnd, at: now)
        }
        reporter.renewals.observe(answer, renewedAt: renewedAt, at: now)
        if let miss = replica.inspect({ $0.lastMissedRenewal }), miss > reporter.loggedMiss {
            reporter.loggedMiss = miss
            warn(
                "missed a renewal of the lease: this host, the network or the other voters have stalled"
            )
        }
        guard reporter.publisher.announce(answer, renewedAt: renewedAt, at: now) else {
            if reporter.publisher.published != before { reporter.hasNewAnswer = true }
            return
        }
        writeFiles(at: now)
        reporter.hasNewAnswer = true
        connect(at: now)
    }

    func writeFiles(at now: Instant) {
        reporter.counters.recordAnswer(reporter.publisher.published.standing, at: now)
        let status = status(at: now)
        manager?.update(status)
        if let error = reporter.publisher.write(status, at: now) {
            warn("cannot write the status files: \(error)")
        }
        for problem in reporter.problems.update(status, at: now) {
            log(problem.isFault ? .warning : .notice, problem.text)
            if problem.kind == .noQuorum { emit(kind: "no_quorum", cause: nil, text: problem.text) }
        }
    }

    func finishTurn() {
        job.stepIfDue(at: .now())
        reportIgnoredLines()
        storeOutlived()
        storeLeaveRequest()
        releaseLocksOfEarlierBoot(at: .now())
        let now = Instant.now()
        if reporter.publisher.refreshAt(lease) <= now { writeFiles(at: now) }
        for notice in network.dueNotices(at: now) { warn(notice) }
        if let due = reporter.successorDue, due <= now {
            reporter.successorDue = nil
            log(Event.unsure.priority, Event.unsure.message(on: me), Event.unsure.fields)
        }
        if let notice = joinNotice(at: now) { warn(notice) }
        if lifetime.isRestarting, replica.mayRestart(at: now) { lifetime.end(with: .success) }
        guard reporter.hasNewAnswer else { return }
        reporter.hasNewAnswer = false
        control?.answerChanged()
    }

    var leads: Bool { reporter.publisher.published.standing == .leader }

    var lease: Span { clusterSettings.lease }

    var clusterSettings: Settings {
        reporter.publisher.published.decree?.state.settings ?? Settings()
    }

    // MARK: Events

    func emit(_ event: Event) {
        var change = ""
        if case .decided(let decree) = event {
            let isLate =
                decree.leader != me && reporter.history.isCatchingUp(with: decree, at: .now())
            let work = reporter.history.record(decree, isLate: isLate, at: WallClock.seconds)
            writer.submit(.history, work)
            change = ": \(reporter.history.lastChange)"
        }
        if case .unsure = event, Instant.now() < reporter.leaderKnownUntil {
            // The leader has stepped down before its lease expired, so expect a successor.
            reporter.successorDue = .now() + max(lease, .seconds(2))
            log(.info, "\(me.name) waits for the next leader", event.fields)
        } else {
            let command = reporter.commands.take(answeredBy: event)
            log(event.priority, event.message(on: me, command: command) + change, event.fields)
        }
        emit(kind: event.kind, cause: event.cause, text: event.description + change)
        switch event {
        case .answered(let id, let outcome): control?.answered(id, outcome)
        case .decided(let decree):
            reporter.counters.countDecided(decree)
            checkClusterName(of: decree)
            connect(at: .now())
        case .stopped: lifetime.end(with: .success)
        case .removed: leaveCluster()
        case .superseded(let survivor): leaveCluster(for: survivor)
        case .storageFailed: lifetime.end(with: .failure)
        // Another host uses this host's identity, so this process must not vote again. A restart
        // helps once the clone is gone.
        case .copied(me): lifetime.end(with: .failure)
        case .olderImage: setAsideState()
        default: break
        }
    }

    func emit(kind: String, cause: String?, text: String) {
        reporter.sequence += 1
        guard let control, control.hasWatchers else { return }
        let status = status(at: .now())
        let reply = WatchReply(
            sequence: reporter.sequence,
            kind: kind,
            cause: cause ?? status.cause,
            text: text,
            status: status
        )
        control.broadcast(reply.reply(continues: true))
    }

    func log(_ priority: Priority, _ text: String, _ fields: [JournalField] = []) {
        let cluster =
            reporter.publisher.published.decree?.state.name ?? reporter.status.clusterName
        let field = JournalField("ELECTD_CLUSTER", cluster)
        reporter.journal.log(priority, text, fields + [field])
    }

    /// Measures how late the event loop has woken up, given that it was `due` at that time.
    func recordWake(due: Instant) {
        let now = Instant.now()
        if now >= due { reporter.lateness.record(now - due) }
        reporter.history.beginTurn(due: due, at: now)
    }
}
