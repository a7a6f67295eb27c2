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
    fileprivate var holders: [UInt64] = []
    fileprivate var reportText = ""
    fileprivate var readAt = Instant.zero
    /// As the replica knows it.
    fileprivate var state: JobState?
    fileprivate var hasUnits: Bool?
    /// As it was published.
    fileprivate var shown: (state: JobState?, leader: NodeID?, withoutJob: [NodeID]) = (
        nil, nil, []
    )
    fileprivate var downtime = Downtime()
    fileprivate(set) var lastOutage: Outage?

    /// The report is read in a turn of the loop, but not more often than this.
    fileprivate static let pause = Span.milliseconds(25)

    /// Heartbeats and the companion wake the loop often enough, except for the end of a start or stop.
    var deadline: Instant? {
        guard let facts, facts.hasJob, facts.epoch != nil else { return nil }
        return state?.kind == .starting || state?.kind == .stopping ? readAt + Self.pause : nil
    }
}

extension Node {
    /// The replica must know this before it learns that the host is not ready, and hands over.
    func passUnits() {
        guard hasLeaderUnits != jobReporter.hasUnits else { return }
        jobReporter.hasUnits = hasLeaderUnits
        step(.asked(.units(hasLeaderUnits)), at: .now())
    }

    /// Tells the replica the state of this host's job.
    func followJobState() {
        let now = Instant.now()
        let (old, isDue) = (jobReporter.facts, now - jobReporter.readAt >= JobReporter.pause)
        if isDue { jobReporter.readAt = now }
        let facts = jobFacts(after: old ?? JobFacts(), readsReport: isDue)
        guard isDue || facts != old else { return }
        jobReporter.facts = facts
        let state = JobState(facts, at: now)
        guard state != jobReporter.state else { return }
        jobReporter.state = state
        step(.asked(.job(state)), at: .now())
    }

    private func jobFacts(after old: JobFacts, readsReport: Bool) -> JobFacts {
        var facts = old
        facts.epoch = leads ? reporter.publisher.published.decree?.epoch : nil
        (facts.hasJob, facts.jobExists) = (hasLeaderUnits, replica.jobExists)
        if readsReport || facts.epoch != old.epoch {
            let text = leads && facts.hasJob ? text(of: .report) : ""
            if text != jobReporter.reportText { facts.report = UnitReport(text: text) }
            jobReporter.reportText = text
        }
        if case let holders = jobs.holders, holders != jobReporter.holders {
            // The companion holds the leadership even if it has no unit.
            let companion = Int32(text(of: .pid).filter(\.isNumber))
            facts.hasHolder = holders.contains { control?.process(of: $0) != companion }
            jobReporter.holders = holders
        }
        facts.isOff = !replica.runsJobs
        facts.take(jobs, handsOver: replica.handsOver)
        return facts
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
