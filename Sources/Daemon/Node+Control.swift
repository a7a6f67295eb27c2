// SPDX-License-Identifier: Apache-2.0

internal import Control
internal import Election
internal import Glibc
internal import Linux
internal import Paxos

extension Node: ControlHost {
    var name: String { me.name }
    var sequence: UInt64 { reporter.sequence }
    var holdLimit: Span { settings.holdLimit }
    var publishedAt: Instant { reporter.publisher.writtenAt }
    var promisedUntil: Instant {
        get { reporter.publisher.promisedUntil }
        set { reporter.publisher.promisedUntil = newValue }
    }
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
