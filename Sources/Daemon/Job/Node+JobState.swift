// SPDX-License-Identifier: Apache-2.0

// The state of the job has one source:
//
//      companion's report, holds ──▶ JobState(facts) ──▶ replica ── heartbeat ──▶ other hosts
//                                                           ▼                         ▼
//                                        Status.job: socket, files, metrics, page, electctl

internal import Control
internal import Election
internal import Glibc
internal import Jobs
internal import Linux
internal import Paxos

struct JobReporter {
    fileprivate var facts: JobFacts?
    /// When the report in `facts` was read.
    fileprivate var readAt = Instant.zero
    /// As the replica knows it.
    fileprivate var state: JobState?
    fileprivate var hasUnits: Bool?
    /// As it was published.
    fileprivate var shown: (state: JobState?, leader: NodeID?, withoutJob: [NodeID]) = (
        nil, nil, []
    )
    /// The programs that are slow to let go. Their names are read once, and not in each turn.
    fileprivate var slowHolders: (connections: [UInt64], names: String?) = ([], nil)
    /// Why the last hand-over was aborted. It is forgotten when this host needs none any longer.
    var abortedHandover: String?
    fileprivate var downtime = Downtime()
    fileprivate(set) var lastOutage: Outage?

    /// Heartbeats and the companion wake the loop often enough, except for the end of a start or stop.
    var deadline: Instant? {
        guard let facts, facts.hasJob, facts.epoch != nil else { return nil }
        let isChanging = state?.kind == .starting || state?.kind == .stopping
        return isChanging ? readAt + CompanionFiles.reportInterval : nil
    }
}

extension Node {
    /// The replica must know this before it learns that the host is not ready, and hands over.
    func passUnits() {
        guard companion.hasJob != jobReporter.hasUnits else { return }
        jobReporter.hasUnits = companion.hasJob
        step(.asked(.units(companion.hasJob)), at: .now())
    }

    /// Tells the replica the state of this host's job.
    func followJobState() {
        let now = Instant.now()
        var facts = JobFacts()
        facts.epoch = leads ? reporter.publisher.published.decree?.epoch : nil
        (facts.hasJob, facts.jobExists) = (companion.hasJob, replica.jobExists)
        if leads, facts.hasJob { facts.report = companion.report }
        // The companion holds the leadership even if it has no unit.
        facts.hasHolder = jobs.holders.contains { $0 != companion.connection }
        facts.isOff = !replica.runsJobs
        facts.take(jobs, handsOver: replica.handsOver)
        facts.slowHolders = nameSlowHolders(at: now)
        let triesAgain = !jobs.readiness.reasons.isEmpty || replica.isInTransition
        if !leads || !triesAgain { jobReporter.abortedHandover = nil }
        facts.abortedHandover = jobReporter.abortedHandover
        // The same report can mean another state later.
        guard facts != jobReporter.facts || companion.readAt.report != jobReporter.readAt else {
            return
        }
        (jobReporter.facts, jobReporter.readAt) = (facts, companion.readAt.report)
        let state = JobState(facts, at: now)
        guard state != jobReporter.state else { return }
        jobReporter.state = state
        step(.asked(.job(state)), at: .now())
    }

    /// Names the programs that delay the end of the job, and logs when the first of them changes.
    private func nameSlowHolders(at now: Instant) -> String? {
        let slow = jobs.slowHolders(at: now).filter { $0 != companion.connection }
        let known = jobReporter.slowHolders
        guard slow != known.connections else { return known.names }
        let names = slow.first.map { first in
            describeProgram(on: first) + (slow.count > 1 ? " and \(slow.count - 1) more" : "")
        }
        jobReporter.slowHolders = (slow, names)
        if let names, slow.first != known.connections.first {
            say(
                .notice,
                "waiting for \(names) to let go of leadership, for up to \(jobs.holdLimit)"
            )
        }
        return names
    }

    /// The program at the other end of a connection, such as "process 712 (gunicorn)".
    func describeProgram(on connection: UInt64) -> String {
        // The kernel gives no id for a process outside the PID namespace of electd.
        guard let process = control?.process(of: connection), process > 0 else {
            return "a process outside the container of electd"
        }
        return "process \(process)" + (ProcessStatus(of: process).map { " (\($0.name))" } ?? "")
    }

    /// Publishes a change of the state, and logs each outage that has ended.
    func reportJobState() {
        let now = Instant.now()
        let (answer, state) = (replica.answer(at: now), replica.jobState(at: now))
        let leader = answer.standing == .unsure ? nil : answer.decree?.leader
        let leadership = leader.map {
            Downtime.Leadership(
                host: $0.name,
                isOwn: $0 == me,
                validUntil: answer.validUntil,
                job: state
            )
        }
        let ended = jobReporter.downtime.note(leadership, at: now)
        for period in ended { report(period, at: now) }
        let (old, new) = (jobReporter.shown, (state, leader, replica.membersWithoutJob))
        guard new != old || !ended.isEmpty else { return }
        jobReporter.shown = new
        writeFiles(at: now)

        // The events of the election say that there is no leader, and a cluster may have no job.
        guard let state, state != old.state, state.isNews || old.state?.isNews == true,
            let text = status(at: now).job?.text
        else { return }
        if let priority = state.priority { say(priority, text) }
        tell(kind: "job", cause: nil, text: text)
    }

    private func report(_ period: Downtime.Period, at now: Instant) {
        let length = Span.milliseconds((period.end - period.begin).millisecondsUp)
        let cause = period.cause?.beginning(on: period.host) ?? "\(period.host) ceased to lead"
        let lack = period.lack == .job ? "the job did not run" : "there was no leader"
        let outage = Outage(
            of: period.lack.rawValue,
            milliseconds: UInt64(length.wholeMilliseconds),
            ended: timestamp(unixSeconds: time(nil) - Int((now - period.end).wholeSeconds)),
            endedBoottime: UInt64(period.end),
            text: "\(lack) for \(length.timeSpan), after \(cause)"
        )
        jobReporter.lastOutage = outage
        say(.notice, outage.text)
    }
}

extension JobState {
    fileprivate var isNews: Bool { kind != .none && (kind != .unknown || !unit.isEmpty) }

    /// Nil for the usual course of a hand-over.
    fileprivate var priority: Priority? {
        switch kind {
        case .failed, .stopped: .warning
        case .unknown: unit.isEmpty ? nil : .warning
        case .absent, .off: .notice
        case .none, .starting, .running, .stopping: nil
        }
    }

    /// As it continues "the job did not run, after …".
    fileprivate func beginning(on host: String) -> String {
        let subject = unit.isEmpty || kind == .starting || kind == .stopping ? "it" : unit
        let event =
            switch kind {
            case .failed: "\(subject) failed on \(host)"
            case .stopped, .stopping: "\(subject) was stopped on \(host)"
            case .starting: "it had to start again on \(host)"
            case .absent: "\(host) led without it"
            case .off: "it was switched off"
            case .none, .running, .unknown: "it ended on \(host)"
            }
        return reason.isEmpty ? event : "\(event) (\(reason))"
    }
}
