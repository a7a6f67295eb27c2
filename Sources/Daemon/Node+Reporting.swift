// SPDX-License-Identifier: Apache-2.0

internal import Control
internal import Election
internal import Glibc
internal import Linux
internal import Paxos

struct Reporter: ~Copyable {
    var publisher: Publisher
    var status: StatusReport
    var journal: JournalLines
    var history: History
    var counters = Counters()
    var readiness = ReportedReadiness()
    var lateness = Measurements()
    var renewals = RenewalDelays()
    /// The longest lease that this host ever granted (R7, hold-off after a start).
    var longestGrant = Span.zero
    var sequence: UInt64 = 0
    /// Whether the answer has changed or was renewed in this turn.
    var hasNewAnswer = false
    private var known: KnownReply?

    init(
        publisher: consuming Publisher,
        status: StatusReport,
        journal: consuming JournalLines,
        history: consuming History
    ) {
        self.publisher = publisher
        self.status = status
        self.journal = journal
        self.history = history
    }

    /// The reply of GetLeader, made and encoded once for each answer.
    mutating func leader(_ answer: Answer) -> KnownReply {
        if let known, known.answer == answer { return known }
        let new = KnownReply(answer, status.leader(answer))
        known = new
        return new
    }
}

/// A class, because a copy of all these fields costs a tenth of a call.
final class KnownReply {
    let answer: Answer
    let reply: LeaderReply
    let bytes: [UInt8]

    init(_ answer: Answer, _ reply: LeaderReply) {
        (self.answer, self.reply, bytes) = (answer, reply, reply.reply())
    }
}

extension Node {
    // MARK: Publishing

    /// This comes first whenever the process may have slept.
    func withdrawIfOver() {
        let now = Instant.now()
        if reporter.publisher.isOver(at: now) { withdraw(because: nil, at: now) }
    }

    /// Replaces the published answer by the current one, which says less.
    func withdraw(because cause: String?, at now: Instant = .now()) {
        let answer = replica.answer(at: now)
        reporter.publisher.withdraw(to: answer, at: now)
        writeFiles(at: now)
        control?.answerChanged()
        let text = "withdrawn: this host now says \(answer.standing)"
        tell(kind: "withdrawn", cause: cause ?? "expired", text: text)
    }

    func publish() {
        let now = Instant.now()
        let before = reporter.publisher.published
        let (answer, renewedAt) = (replica.answer(at: now), replica.renewedAt)
        reporter.renewals.note(answer, renewedAt: renewedAt, at: now)
        guard reporter.publisher.announce(answer, renewedAt: renewedAt, at: now) else {
            if reporter.publisher.published != before { reporter.hasNewAnswer = true }
            return
        }
        writeFiles(at: now)
        reporter.hasNewAnswer = true
        connect(at: now)
    }

    private func writeFiles(at now: Instant) {
        reporter.counters.noteAnswer(reporter.publisher.published.standing, at: now)
        let status = status(at: now)
        manager?.note(status)
        if let error = reporter.publisher.write(status, at: now) {
            warn("cannot write the status files: \(error)")
        }
    }

    func finishTurn() {
        followReadiness()
        let now = Instant.now()
        if reporter.publisher.refreshAt(lease) <= now { writeFiles(at: now) }
        for notice in network.dueNotices(at: now) { warn(notice) }
        if let notice = joinNotice(at: now) { warn(notice) }
        if lifetime.isRestarting, replica.mayRestart(at: now) { lifetime.end(with: .success) }
        control?.updateHolds(at: now)
        guard reporter.hasNewAnswer else { return }
        reporter.hasNewAnswer = false
        control?.answerChanged()
    }

    var lease: Span { clusterSettings.lease }

    var clusterSettings: Settings {
        reporter.publisher.published.decree?.state.settings ?? Settings()
    }

    // MARK: Events

    func tell(_ event: Event) {
        say(event.priority, event.sentence(on: me), event.fields)
        tell(kind: event.kind, cause: event.cause, text: event.description)
        switch event {
        case .answered(let id, let outcome): control?.answered(id, outcome)
        case .decided(let decree):
            reporter.counters.noteDecided(decree)
            checkClusterName(of: decree)
            writer.doAside(reporter.history.note(decree, at: time(nil)))
            connect(at: .now())
        case .stopped: lifetime.end(with: .success)
        case .removed: leaveCluster()
        case .storageFailed: lifetime.end(with: .failure)
        // This run never votes again. The other members count the next run if the other copy is
        // gone.
        case .copied(me): lifetime.end(with: .failure)
        case .olderImage: setAsideState()
        default: break
        }
    }

    func tell(kind: String, cause: String?, text: String) {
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
        control.tell(reply.reply(continues: true))
    }

    func say(_ priority: Priority, _ text: String, _ fields: [JournalField] = []) {
        let cluster =
            reporter.publisher.published.decree?.state.name ?? reporter.status.clusterName
        let field = JournalField("ELECTD_CLUSTER", cluster)
        reporter.journal.say(priority, text, fields + [field])
    }

    /// - Parameter due: the latest time at which the loop had to wake up.
    func noteWake(due: Instant) {
        let now = Instant.now()
        if now >= due { reporter.lateness.note(now - due) }
    }
}

extension Node: ControlHost {
    var name: String { me.name }
    var sequence: UInt64 { reporter.sequence }
    var holdLimit: Span { settings.holdLimit }
    var isStopping: Bool { lifetime.isStopping }
    var handsOver: Bool { isStopping || replica.handsOver }
    /// Looks at the file once a millisecond at most, because programs may call more often.
    var unitsMayRun: Bool {
        let now = Instant.now()
        if now - units.seenAt >= .milliseconds(1) {
            units = (unsafe access(path(of: .units), F_OK) == 0, now)
        }
        return units.mayRun
    }

    var hasFailedDemotion: Bool { unsafe access(path(of: .undemoted), F_OK) == 0 }

    private func path(of file: SwitchFile) -> String {
        "\(settings.switchDirectory)/\(file.rawValue)"
    }

    /// Empty if the companion has not written the file.
    func text(of file: SwitchFile) -> String {
        String(decoding: (try? File.contents(path(of: file), limit: 1 << 20)) ?? [], as: UTF8.self)
    }

    func leader(at now: Instant) -> LeaderReply { reporter.leader(replica.answer(at: now)).reply }

    func leaderBytes(at now: Instant) -> [UInt8] { reporter.leader(replica.answer(at: now)).bytes }

    func status(at now: Instant) -> Status {
        let view = replica.view(at: now)
        var status = reporter.status.status(
            replica.answer(at: now),
            view,
            obstacle: obstacle(at: now),
            sequence: reporter.sequence,
            at: now
        )
        status.withoutNewKey = withoutNewKey(of: view.decree?.state.members ?? [])
        status.unready = reporter.readiness.unready.map(\.name)
        status.unreadyReasons = reporter.readiness.reasons
        return status
    }

    func historyBytes(limit: Int) -> [UInt8] {
        if let job = reporter.history.correct(by: time(nil)) { writer.doAside(job) }
        return HistoryReply.reply(of: reporter.history.lines.suffix(limit))
    }

    func members(at now: Instant) -> MembersReply {
        let view = replica.view(at: now)
        let status = status(at: now)
        let state = view.decree?.state
        let details = (state?.members ?? []).compactMap { member -> MemberDetail? in
            guard let shown = status.members.first(where: { $0.name == member.id.name }) else {
                return nil
            }
            let trip = view.members.first { $0.id == member.id }?.roundTrip
            return MemberDetail(
                member: shown,
                roundTrip: trip.map(UInt64.init),
                identity: member.id.key.shown
            )
        }
        let announced = (state?.announced ?? []).map { host in
            AnnouncedHost(name: host.name, role: host.role.onSocket)
        }
        return MembersReply(
            decree: view.decree?.slot ?? 0,
            members: details,
            announced: announced,
            pauseLeft: view.pauseLeft.map { UInt64(clamping: $0.millisecondsUp) }
        )
    }

    func timing(at now: Instant) -> TimingReply {
        let report = timingReport(at: now)
        let margin = report.margin(stopGuard: settings.stopGuard)
        var reply = report.reply
        reply.job = JobTiming(
            silence: UInt64(margin.silence),
            timeToStop: UInt64(margin.timeToStop),
            delay: reporter.renewals.worst(at: now).map(UInt64.init)
        )
        return reply
    }

    func timingReport(at now: Instant) -> TimingReport {
        TimingReport(
            replica.view(at: now),
            syncs: writer.syncs,
            lateness: reporter.lateness,
            longestGrant: reporter.longestGrant
        )
    }

    func holdChanged(_ isHeld: Bool) {
        step(.asked(.held(isHeld)), at: .now())
        stopUnlessHeld()
    }

    func callOffHandover() {
        let undemoted = text(of: .undemoted)
        let units = (undemoted.isEmpty ? text(of: .units) : undemoted).split(separator: "\n")
        let first = units.first.map { String($0) } ?? "electd-leader.target"
        let names = units.count > 1 ? "\(first) and \(units.count - 1) more" : first
        let why =
            undemoted.isEmpty
            ? "\(names) did not stop on \(name) in \(holdLimit), so \(name) continues to lead: run "
                + "'systemctl status \(first)' there, or raise HoldLimit="
            : "the stop command of \(names) failed on \(name), so \(name) continues to lead: run "
                + "'journalctl -u \(first)' there, or set Fence="
        warn(why)
        step(.asked(.callOff(why)), at: .now())
    }

    func warn(_ text: String) { say(.warning, text) }

    func ask(_ ask: Ask) { step(.asked(.command(ask)), at: .now()) }
}
