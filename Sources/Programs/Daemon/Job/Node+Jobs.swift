// SPDX-License-Identifier: Apache-2.0

import Systemd
internal import Control
internal import Election
internal import JobRules
internal import Linux
internal import Paxos

/// The readiness that was last published.
struct ReportedReadiness: Equatable {
    var reasons: [String] = []
    var unready: [NodeID] = []
    /// The services that hold this host back after a failure.
    var waitsFor: [Instance.Service]?
}

extension Node {
    var leads: Bool { reporter.publisher.published.standing == .leader }

    func configure(_ ready: ReadySettings) { jobs.configure(ready, leads: leads, at: .now()) }

    /// Wakes the event loop for the job's deadlines. The work itself is done in `finishTurn`,
    /// because any other input may concern the job too.
    var jobTimer: Timer {
        Timer("the job") { [unowned self] in earlier(jobs.deadline, switchReader.deadline) }
    }

    /// Runs the job's rules and reports the result, but only after an input or at a deadline. Most
    /// iterations of the event loop just answer a local request, and can skip this work.
    func stepJobControlIfDue(at now: Instant) {
        guard jobsDueAt <= now else { return }
        stepJobControl()
        jobsDueAt = min(jobs.deadline, switchReader.pollAt)
        if let memory = replica.jobMemory { reporter.publisher.save(memory) }
        reportReadiness()
        reportJobState()
    }

    /// Takes steps of `JobControl` until it has no effect left.
    func stepJobControl() {
        while true {
            let now = Instant.now()
            let effects = jobs.step(jobFacts(at: now), at: now)
            if effects.isEmpty { return }
            for effect in effects { perform(effect) }
        }
    }

    private func jobFacts(at now: Instant) -> JobControl.Facts {
        var facts = JobControl.Facts()
        let answer = replica.answer(at: now)
        if answer.standing == .leader, let epoch = answer.decree?.epoch {
            let writtenAt = reporter.publisher.writtenAt
            facts.leadership = .here(
                .init(epoch: epoch, writtenAt: writtenAt, validUntil: answer.validUntil)
            )
        } else if answer.standing == .follower {
            facts.leadership = .elsewhere
        }
        facts.election = replica.electionFacts(at: now)
        switchReader.refresh(
            connections: jobs.connections,
            isEndingJob: facts.election.handsOver || jobs.isStopping,
            process: { control?.process(of: $0) },
            at: now
        )
        facts.files = switchReader.files
        facts.switchConnection = switchReader.connection
        facts.timers = updateTimerRuns()
        let warning: JobEnd.Warning = settings.stopGuard.map { .stopGuard($0) } ?? .standard
        let margin = JobMargin(lease: lease, heartbeat: clusterSettings.heartbeat, warning)
        facts.survivableOutage = margin.silence
        facts.moveAfter = settings.moveAfter
        facts.missingPart = jobs.missingPart(
            virtualIP: replica.missingVirtualIP,
            service: replica.missingService,
            at: now
        )
        facts.program = describeProgram
        return facts
    }

    func perform(_ effect: JobControl.Effect) {
        switch effect {
        case .write(let block, let request):
            if !reporter.publisher.write(block, request) { jobs.retryWrite(at: .now()) }
        case .promise(let end):
            reporter.publisher.promisedUntil = max(reporter.publisher.promisedUntil, end)
        case .noteAddresses(let note): reporter.publisher.addresses = note
        case .reply(let news, let token): control?.reply(news, to: token)
        case .log(let text): log(.notice, text)
        case .warn(let text): warn(text)
        case .ask(let request): ask(.job(request))
        }
    }

    /// The program at the other end of a connection, such as "process 712 (gunicorn)".
    private func describeProgram(on connection: UInt64) -> String {
        // The kernel gives no id for a process outside the PID namespace of electd.
        guard let process = control?.process(of: connection), process > 0 else {
            return "a process outside the container of electd"
        }
        return "process \(process)" + (ProcessStatus(of: process).map { " (\($0.name))" } ?? "")
    }

    /// Reports changes of the readiness of all members.
    func reportReadiness() {
        let old = reporter.readiness
        let reasons = jobs.readiness.reasons
        let new = ReportedReadiness(
            reasons: reasons,
            unready: replica.unreadyMembers,
            waitsFor: jobs.readiness.remainingWait?.services
        )
        guard new != old else { return }
        reporter.readiness = new
        if reasons != old.reasons {
            let why = reasons.joined(separator: "; ")
            report(
                why.isEmpty ? "this host is ready" : "this host is not ready: \(why)",
                isGood: why.isEmpty
            )
        } else if new.waitsFor != old.waitsFor {
            writeFiles(at: .now())
        }
        let others = new.unready.filter { $0 != me }
        if others != old.unready.filter({ $0 != me }) {
            let names = others.isEmpty ? "none" : others.map(\.name).joined(separator: ", ")
            report("other members that are not ready: \(names)", isGood: others.isEmpty)
        }
    }

    private func report(_ text: String, isGood: Bool) {
        log(isGood ? .notice : .warning, text)
        emit(kind: "readiness", cause: nil, text: text)
    }
}
