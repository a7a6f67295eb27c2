// SPDX-License-Identifier: Apache-2.0

internal import Control
internal import Election
internal import Glibc
internal import Jobs
internal import Linux
internal import Paxos

/// The readiness that was last published.
struct ReportedReadiness: Equatable {
    var reasons: [String] = []
    var unready: [NodeID] = []
}

/// The last reading of the companion's files. Programs may call the daemon far more often than
/// those files should be read.
struct SwitchFacts {
    var mayRun = false
    var isGateOpen = false
    var seenAt = Instant.zero
    var hasJob = false
    var jobSeenAt = Instant.zero
}

extension Node {
    var leads: Bool { reporter.publisher.published.standing == .leader }

    func configure(_ ready: ReadySettings) { jobs.configure(ready, leads: leads, at: .now()) }

    /// Takes steps of `JobControl` until it has no effect left.
    func followJobs() {
        while true {
            passUnreadyReason()
            let now = Instant.now()
            let effects = jobs.step(jobFacts(at: now), at: now)
            passUnits()
            if effects.isEmpty { return }
            for effect in effects { perform(effect) }
        }
    }

    /// Whether the leader's target has units on this host.
    var hasLeaderUnits: Bool { units.hasJob }

    private func jobFacts(at now: Instant) -> JobControl.Facts {
        var facts = JobControl.Facts()
        let answer = replica.answer(at: now)
        if answer.standing == .leader, let epoch = answer.decree?.epoch {
            facts.lease = JobControl.Lease(
                epoch: epoch,
                writtenAt: reporter.publisher.writtenAt,
                validUntil: answer.validUntil
            )
        }
        (facts.handsOver, facts.isOff) = (replica.handsOver, !replica.runsJobs)
        facts.silence =
            JobMargin(
                lease: lease,
                heartbeat: clusterSettings.heartbeat,
                settings.stopGuard.map { .stopGuard($0) } ?? .standard
            ).silence
        facts.moveAfter = settings.moveAfter
        // A hand-over needs the present state.
        let isEnding = facts.handsOver || jobs.isStopping
        if isEnding || now - units.seenAt >= .milliseconds(1) {
            (units.mayRun, units.seenAt) = (has(.units), now)
            units.isGateOpen = units.mayRun && has(.permitted)
        }
        if now - units.jobSeenAt >= .seconds(1) {
            (units.hasJob, units.jobSeenAt) = (findJob(), now)
        }
        (facts.hasJob, facts.hasUnits) = (units.hasJob, units.mayRun)
        facts.isGateOpen = units.isGateOpen
        if facts.hasUnits, isEnding {
            (facts.hasFailedDemotion, facts.hasGuardStopped) = (has(.undemoted), has(.ended))
            facts.canGuardKill = isFresh(.killable)
            facts.isPaused = isPaused
        }
        return facts
    }

    /// A connected companion knows best. That of an earlier release names no target and sends no
    /// reports, so none are expected of it.
    private func findJob() -> Bool {
        if !UnitReport(text: text(of: .report)).all(.target).isEmpty { return true }
        let mark = "/run/systemd/generator/\(SwitchFile.jobMark)"
        guard settings.switchDirectory == SwitchFile.directory(), unsafe access(mark, F_OK) == 0
        else { return false }
        let companion = Int32(text(of: .pid).filter(\.isNumber))
        return !jobs.connections.contains { control?.process(of: $0) == companion }
    }

    private func perform(_ effect: JobControl.Effect) {
        switch effect {
        case .write(let block, let handOver):
            if !reporter.publisher.write(block, handOver) { jobs.retryWrite(at: .now()) }
        case .promise(let end):
            reporter.publisher.promisedUntil = max(reporter.publisher.promisedUntil, end)
        case .reply(let news, let token): control?.reply(news, to: token)
        case .overdue(let token):
            warn(
                "process \(control?.process(of: token) ?? 0) did not let go of leadership within "
                    + "\(jobs.holdLimit): continuing the hand-over"
            )
        case .held(let isHeld): step(.asked(.held(isHeld)), at: .now())
        case .ready(let isReady):
            passUnreadyReason()
            step(.asked(.ready(isReady)), at: .now())
        case .callOff: callOffHandover()
        case .abdicate:
            let why =
                "electd-switch cannot end the units on \(name), so its guard does, and the next "
                + "leader is elected when the lease has run out; repeat any command then"
            warn(why)
            step(.asked(.abdicate(why)), at: .now())
        case .stop:
            if jobs.isHeld, leads {
                warn("electd-switch has not ended the units: the next leader waits for the lease")
            }
            step(.asked(.stop), at: .now())
        }
    }

    private func passUnreadyReason() {
        let reason = jobs.readiness.cause
        if reason != replica.unreadyReason { step(.asked(.unreadyReason(reason)), at: .now()) }
    }

    private func callOffHandover() {
        let undemoted = text(of: .undemoted)
        let units = (undemoted.isEmpty ? text(of: .units) : undemoted).split(separator: "\n")
        let first = units.first.map { String($0) } ?? "electd-leader.target"
        let names = units.count > 1 ? "\(first) and \(units.count - 1) more" : first
        var why =
            undemoted.isEmpty
            ? "\(names) did not stop on \(name) in \(jobs.holdLimit), so \(name) continues to lead: "
                + "run 'systemctl status \(first)' there, or raise HoldLimit="
            : "the stop command of \(names) failed on \(name), so \(name) continues to lead: run "
                + "'journalctl -u \(first)' there, or set Fence="
        if let stuck = UnitReport(text: text(of: .report)).all(.stuck).first {
            why = "\(stuck.unit) cannot end on \(name): \(stuck.detail); \(ProcessStatus.advice)"
        }
        if jobs.isUnattended, isPaused {
            why =
                "electd-switch cannot end the units on \(name), so the next leader must be elected: "
                + "run 'electctl resume' first"
        }
        warn(why)
        step(.asked(.callOff(why)), at: .now())
    }

    private func has(_ file: SwitchFile) -> Bool { unsafe access(path(of: file), F_OK) == 0 }

    /// The guard writes its verdict five times a second. An old one may be from a guard that has died.
    private func isFresh(_ file: SwitchFile) -> Bool {
        var status = stat()
        return unsafe stat(path(of: file), &status) == 0 && time(nil) - status.st_mtim.tv_sec <= 2
    }

    private var isPaused: Bool { replica.view(at: .now()).pauseLeft != nil }

    private func path(of file: SwitchFile) -> String {
        "\(settings.switchDirectory)/\(file.rawValue)"
    }

    /// Empty if the companion has not written the file.
    func text(of file: SwitchFile) -> String {
        String(decoding: (try? File.contents(path(of: file), limit: 1 << 20)) ?? [], as: UTF8.self)
    }

    /// Reports changes of the readiness of all members.
    func reportReadiness() {
        let (old, reasons) = (reporter.readiness, jobs.readiness.reasons)
        let new = ReportedReadiness(reasons: reasons, unready: replica.unreadyMembers)
        guard new != old else { return }
        reporter.readiness = new
        if reasons != old.reasons {
            let why = reasons.joined(separator: "; ")
            report(
                why.isEmpty ? "this host is ready" : "this host is not ready: \(why)",
                isGood: why.isEmpty
            )
        }
        let others = new.unready.filter { $0 != me }
        if others != old.unready.filter({ $0 != me }) {
            let names = others.isEmpty ? "none" : others.map(\.name).joined(separator: ", ")
            report("other members that are not ready: \(names)", isGood: others.isEmpty)
        }
    }

    private func report(_ text: String, isGood: Bool) {
        say(isGood ? .notice : .warning, text)
        tell(kind: "readiness", cause: nil, text: text)
    }
}
