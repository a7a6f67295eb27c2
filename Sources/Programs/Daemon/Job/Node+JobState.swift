// SPDX-License-Identifier: Apache-2.0

// The state of the job has one source:
//
//      the unit report and holds ──▶ JobState(facts) ──▶ replica ── heartbeat ──▶ other hosts
//                                                           ▼                         ▼
//                                        Status.job: socket, files, metrics, page, electctl

import Systemd
internal import Control
internal import Election
internal import JobRules
internal import Linux
internal import Paxos

/// Tracks the job's published state and its downtime, so that changes and outages can be reported.
struct JobReporter {
    /// The values that were last published, for detecting a change.
    fileprivate var shown: (state: JobState?, leader: NodeID?, withoutJob: [NodeID]) = (
        nil, nil, []
    )
    fileprivate var downtime = Downtime()
    fileprivate(set) var lastOutage: Outage?
    fileprivate(set) var interruptedRuns = InterruptedRuns()
}

extension Node {
    var missingUnits: [MissingUnit] {
        replica.unitDifferences.map { MissingUnit(unit: $0.unit, hosts: $0.missingOn.map(\.name)) }
    }

    /// Publishes the job's state if it has changed, and logs each outage that has ended.
    func reportJobState() {
        let now = Instant.now()
        let answer = replica.answer(at: now)
        let state = replica.jobState(at: now)
        let leader = answer.standing == .unsure ? nil : answer.decree?.leader
        let leadership = leader.map {
            Downtime.Leadership(
                host: $0.name,
                isOwn: $0 == me,
                validUntil: answer.validUntil,
                job: state
            )
        }
        let ended = jobReporter.downtime.update(leadership, at: now)
        for period in ended { report(period, at: now) }
        if let state, let leader {
            jobReporter.interruptedRuns.update(state, on: leader.name, at: now)
        }
        let old = jobReporter.shown
        let new = (state, leader, replica.membersWithoutJob)
        guard new != old || !ended.isEmpty else { return }
        jobReporter.shown = new
        writeFiles(at: now)

        // Emit no event merely because there is no job, or no leader. The former is normal, and the
        // election has its own events for the latter. A scheduled run is routine too.
        guard var state else { return }
        state.runs = old.state?.runs ?? []
        guard state != old.state,
            state.isWorthAnEvent || old.state?.isWorthAnEvent == true,
            let text = status(at: now).job?.text
        else { return }
        emit(kind: "job", cause: nil, text: text)
    }

    private func report(_ period: Downtime.Period, at now: Instant) {
        let length = Span.milliseconds((period.end - period.begin).millisecondsUp)
        let cause = period.cause?.beginning(on: period.host) ?? "\(period.host) stopped leading"
        let lack = period.lack == .job ? "the job did not run" : "there was no leader"
        let outage = Outage(
            of: period.lack.rawValue,
            milliseconds: UInt64(length.wholeMilliseconds),
            ended: timestamp(unixSeconds: WallClock.seconds - Int((now - period.end).wholeSeconds)),
            endedBoottime: UInt64(period.end),
            text: "\(lack) for \(length.roundedText), after \(cause)"
        )
        jobReporter.lastOutage = outage
        log(.notice, outage.text)
    }
}

extension JobState {
    fileprivate var isWorthAnEvent: Bool { kind != .none && (kind != .unknown || !unit.isEmpty) }

    /// Describes how an outage began, to complete the message "the job did not run, after …".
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
