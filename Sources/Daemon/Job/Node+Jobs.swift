// SPDX-License-Identifier: Apache-2.0

internal import Control
internal import Election
internal import Jobs
internal import Linux
internal import Paxos

/// The readiness that was last published.
struct ReportedReadiness: Equatable {
    var reasons: [String] = []
    var unready: [NodeID] = []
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
        facts.follows = answer.standing == .follower
        (facts.handsOver, facts.isOff) = (replica.handsOver, !replica.runsJobs)
        facts.silence =
            JobMargin(
                lease: lease,
                heartbeat: clusterSettings.heartbeat,
                settings.stopGuard.map { .stopGuard($0) } ?? .standard
            ).silence
        facts.moveAfter = settings.moveAfter
        let isEnding = facts.handsOver || jobs.isStopping
        companion.findCompanion(among: jobs.connections) { control?.process(of: $0) }
        companion.read(leads: facts.lease != nil, isEnding: isEnding, at: now)
        (facts.hasJob, facts.hasUnits) = (companion.hasJob, companion.mayRun)
        facts.isGateOpen = companion.isGateOpen
        if facts.hasUnits, isEnding {
            facts.hasFailedDemotion = companion.has(.undemoted)
            facts.hasGuardStopped = companion.has(.ended)
            facts.canGuardKill = companion.isFresh(.killable)
            facts.isPaused = replica.isPaused(at: now)
        }
        return facts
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
                "\(describeProgram(on: token)) did not let go of leadership within "
                    + "\(jobs.holdLimit): continuing the hand-over"
            )
        case .held(let isHeld): step(.asked(.held(isHeld)), at: .now())
        case .ready(let isReady):
            passUnreadyReason()
            step(.asked(.ready(isReady)), at: .now())
        case .abort: abortHandover()
        case .stepDown:
            let why =
                "electd-switch cannot end the units on \(name), so its guard does, and the next "
                + "leader is elected when the lease has run out; repeat any command then"
            warn(why)
            step(.asked(.stepDown(why)), at: .now())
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

    private func abortHandover() {
        let undemoted = companion.text(of: .undemoted)
        let units = (undemoted.isEmpty ? companion.text(of: .units) : undemoted).split(
            separator: "\n"
        )
        let first = units.first.map { String($0) } ?? "electd-leader.target"
        let names = units.count > 1 ? "\(first) and \(units.count - 1) more" : first
        var why =
            undemoted.isEmpty
            ? "\(names) did not stop on \(name) in \(jobs.holdLimit), so \(name) continues to lead: "
                + "run 'systemctl status \(first)' there, or raise HoldLimit="
            : "the stop command of \(names) failed on \(name), so \(name) continues to lead: run "
                + "'journalctl -u \(first)' there, or set Fence="
        if let stuck = companion.report.all(.stuck).first {
            why = "\(stuck.unit) cannot end on \(name): \(stuck.detail); \(ProcessStatus.advice)"
        }
        if jobs.isUnattended, replica.isPaused(at: .now()) {
            why =
                "electd-switch cannot end the units on \(name), so the next leader must be elected: "
                + "run 'electctl resume' first"
        }
        warn(why)
        jobReporter.abortedHandover = why
        step(.asked(.abort(why)), at: .now())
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
