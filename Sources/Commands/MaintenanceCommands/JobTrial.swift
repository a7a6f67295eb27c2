// SPDX-License-Identifier: Apache-2.0

import CommandSupport
import Control
import ElectTypes
import JobRules
import JobTypes

/// Judges for `transfer --verify` whether the job works on a new leader.
struct JobTrial {
    private let host: String
    /// The hosts whose units the new leader must have: its predecessor, or all if it led already.
    private let references: [String]
    /// Whether the former leader had a job. If so, a leader without one has lost it.
    private let expectsJob: Bool
    /// Whether the former leader was ready. A check that fails everywhere says nothing about a patch.
    private let expectsReady: Bool
    private var runningSince: Instant?
    private var idleSince: Instant?

    /// How long a new leader may wait for a program to take the job.
    private static let programStart = TimeSpan.seconds(5)
    /// A restart of the local daemon shifts the job's start time by the delay of a heartbeat.
    private static let startTolerance = TimeSpan.milliseconds(100)

    /// - Parameter before: The status before the transfer.
    init(on host: String, before: Status) {
        self.host = host
        let former = before.answer.leader ?? host
        references = former == host ? before.members.map(\.name) : [former]
        expectsJob = before.job.map { !$0.isEmpty && $0.kind != .unknown } ?? false
        expectsReady = !before.unready.contains { $0 == before.answer.leader }
    }

    /// Yes if the job has proved itself, no if it has failed, and otherwise unknown.
    mutating func judge(_ status: Status, at now: Instant) -> Verdict {
        guard let leader = status.answer.leader, let job = status.job else {
            return .unknown(status.text)
        }
        guard leader == host else {
            return .no(
                "the leadership has moved on to \(leader); \(command: "electctl history") says why"
            )
        }
        if job.kind == .off { return .yes("no job should run") }
        if let units = lostUnits(in: status) { return .no("\(host) lacks \(units)") }
        if job.isEmpty, !expectsJob { return judgeWithoutJob(status, at: now) }
        let since = Instant(nanoseconds: job.since)
        switch job.kind {
        case .failed, .stopped: return .no(job.summary(at: nil))
        case .unknown: return .unknown(job.text)
        case .running where !job.isEmpty:
            let first = runningSince ?? since
            runningSince = first
            if since - first > Self.startTolerance { return .no("the job has restarted") }
            if expectsReady, status.unready.contains(host) { return .no("\(host) is not ready") }
            guard now - since >= JobTimeout.steadyRun else { return .unknown(job.text) }
            return .yes("the job has run there for \(JobTimeout.steadyRun.exactText)")
        case _ where runningSince != nil: return .no("the job has not kept running")
        case .starting, .stopping: return .unknown(job.text)
        case .none, .absent, .running, .off:
            return now - since < Self.programStart ? .unknown(job.text) : .no("no job has started")
        }
    }

    /// The daemon compares only the units of running candidates, so any other member would seem to
    /// have every unit.
    private func lostUnits(in status: Status) -> String? {
        let compared = status.members.filter {
            references.contains($0.name) && $0.up && $0.role == .voter && $0.priority > 0
        }
        return compared.compactMap { status.lostUnits(from: $0.name, to: host) }.first
    }

    /// A program that only reports its readiness is no job to electd, and neither is one that has
    /// just died on all hosts. So the host must go on leading for a while, and then be ready.
    private mutating func judgeWithoutJob(_ status: Status, at now: Instant) -> Verdict {
        let since = idleSince ?? now
        idleSince = since
        if now - since < Self.programStart { return .unknown("no job has started") }
        guard status.unready.contains(host) else { return .yes("no job should run") }
        return expectsReady ? .no("\(host) is not ready") : .unknown("\(host) is not ready")
    }
}

extension JobStatus {
    /// Whether the leader has no permanent work.
    fileprivate var isEmpty: Bool { kind == .none || kind == .off || cause == .oneOffRun }
}
