// SPDX-License-Identifier: Apache-2.0

package import ElectTypes
package import JobTypes

/// The inputs from which the daemon derives the `JobState` that `electctl status` shows.
package struct JobFacts: Equatable {
    /// The epoch under which this host leads. If it does not lead, this is nil, and the derived
    /// state is the one that the host would start with as the leader.
    package var epoch: UInt64?
    /// Whether leader units are installed on this host.
    package var hasJob = false
    /// Whether leader units are installed on any member of the cluster.
    package var jobExists = false
    /// Whether this host's leader units are only virtual IPs or mounts, while another voter also
    /// has a service.
    package var lacksService = false
    package var report = UnitReport([])
    /// Why `report` cannot be trusted, for example because electd-switch has stopped reporting; nil
    /// if it is up to date.
    package var silence: String?
    /// Whether a program other than electd-switch holds the leadership.
    package var hasHolder = false
    /// Whether all those programs are expected to end by themselves, as a cron job does.
    package var areHoldersOneOff = false
    /// Whether such a program has asked its work to stop, and keeps holding until it has ended.
    package var isHolderStopping = false
    /// The failure to report if the leader lacks a part of the job, although the rest may run.
    package var missingPart: JobState?
    /// The permanent programs that have completed their work on this leader.
    package var finishedPrograms: [String] = []
    /// Whether the daemon has just restarted, and still waits for programs to reconnect.
    package var awaitsHolders = false
    /// Whether a program may still be working, although it has lost its connection or is overdue.
    package var hasLostHolder = false
    package var handsOver = false
    /// The programs that are slow to let go, such as "process 712 (gunicorn)"; nil if there are none.
    package var slowHolders: String?
    /// Why the last hand-over was aborted, as long as this host still needs one.
    package var abortedHandover: String?
    /// Whether the cluster setting `jobs=off` is in effect.
    package var isOff = false
    /// Why `Strict=yes` forbids the job; nil if it does not.
    package var block: String?
    /// Whether the job may be a program that only asks who leads, whose work electd cannot see.
    package var mayWorkUnseen = true
    /// Whether a unit has kept failing for `MoveAfter=`, even if it is starting again just now.
    package var hasFailedForLong = false

    package init() {}

    /// Whether this leader is known to run no service or program of the job, although nobody has
    /// stopped it.
    func isIdle(in state: JobState) -> Bool {
        guard epoch != nil, !hasHolder, !mayWorkUnseen || block != nil else { return false }
        guard hasJob else { return [JobState.Kind.none, .absent, .failed].contains(state.kind) }
        return (state.kind == .failed || hasFailedForLong) && report.stoppedUnit == nil
            && report.all(.stuck, .undemoted).isEmpty && !report.hasWorkingService
    }

    /// Whether no leader unit is starting, stopped or failed, whatever the programs do.
    func areUnitsRunning(at now: Instant) -> Bool {
        guard hasJob else { return true }
        let kind: JobState.Kind = JobState(ofJobAlone: self, at: now).kind
        return kind == .running || kind == .none
    }
}

extension JobState {
    package init(_ facts: JobFacts, at now: Instant) {
        var job = JobState(ofJobAlone: facts, at: now)
        // This comes first, because followers that shut down keep voting only for a job that is
        // stopping. A unit or another program that has already ended must not hide that.
        if facts.isHolderStopping, job.kind != .stopping, job.reason.cause != .cannotEnd {
            job = JobState(.stopping, cause: .other("a program is waiting for its work to end"))
        } else if let part = facts.missingPart, job.kind == .running || job.kind == .none {
            job = part
        } else if job.kind == .running, facts.areHoldersOneOff, facts.report.all(.running).isEmpty {
            job = JobState(.running, cause: .oneOffRun)
        } else if job.kind == .running || job.kind == .none, !facts.finishedPrograms.isEmpty {
            let names: String = facts.finishedPrograms.joined(separator: ", ")
            let remark = "\(names) \(facts.finishedPrograms.count == 1 ? "has" : "have") finished"
            job = JobState(job.kind, cause: .other(remark))
        }
        var reason = job.reason
        let canEnd = reason.cause != .cannotEnd
        if job.kind == .stopping, let programs = facts.slowHolders,
            case .other(let why) = reason.cause
        {
            let parts = [why, "waiting for \(programs) to let go"].filter { !$0.isEmpty }
            reason = JobReason(.other(parts.joined(separator: "; ")))
        } else if let why = facts.abortedHandover, job.kind == .running || job.kind == .starting {
            reason = JobReason()
            reason.abortedHandover = why
        } else if job.kind == .failed, canEnd {
            reason.abortedHandover = facts.abortedHandover
        }
        if let line = facts.report.all(.twoClusters).first, canEnd {
            reason.sharedUnit = JobReason.SharedUnit(name: line.unit.text, chains: line.detail)
        }
        self.init(job.kind, unit: job.unit, reason: reason, movesAt: job.movesAt)
    }

    fileprivate init(ofJobAlone facts: JobFacts, at now: Instant) {
        let gate = facts.hasJob ? facts.report.target?.gate ?? .closed : .closed
        let block = facts.block.map { "Strict=yes forbids it: \($0)" }
        let end = facts.isOff ? "jobs=off" : facts.handsOver ? "hand-over" : block
        let awaited = facts.hasJob ? facts.report.awaitedUnit?.text : nil

        if facts.hasJob, let silence = facts.silence {
            let instance = facts.report.target.flatMap { Instance(target: $0.unit) } ?? .default
            self.init(.unknown, unit: instance.unit(.electdSwitch), cause: .other(silence))
        } else if let stuck = facts.report.all(.stuck, .undemoted).first, facts.hasJob {
            self.init(.failed, unit: stuck.unit.text, cause: .cannotEnd)
        } else if let end, gate != .closed || facts.hasHolder {
            self.init(.stopping, unit: awaited ?? "", cause: .other(end))
        } else if facts.isOff {
            self = facts.hasLostHolder ? Self(.stopping, cause: .other("jobs=off")) : Self(.off)
        } else if !facts.hasJob {
            self.init(withoutUnits: facts, block: block)
        } else if let end {
            self.init(facts.handsOver ? .stopping : .failed, cause: .other(end))
        } else if facts.lacksService, !facts.hasHolder || !facts.report.hasUnitDown {
            self.init(withoutUnits: facts, block: block)
        } else if let epoch = facts.epoch, gate == .open(epoch: epoch) {
            self.init(behindOpenGate: facts.report, hasHolder: facts.hasHolder, at: now)
        } else {
            self.init(gate == .ending ? .stopping : .starting, unit: awaited ?? "")
        }
    }

    private init(withoutUnits facts: JobFacts, block: String?) {
        if facts.hasHolder {
            let remark = facts.jobExists ? "as a program, without the units" : ""
            self.init(.running, cause: .other(remark))
        } else if facts.awaitsHolders {
            self.init(.unknown, cause: .other("electd has just restarted"))
        } else if facts.jobExists {
            self.init(.absent, cause: .other(facts.lacksService ? "it has no service" : ""))
        } else {
            self.init(block == nil ? .none : .failed, cause: .other(block ?? ""))
        }
    }

    private init(behindOpenGate report: UnitReport, hasHolder: Bool, at now: Instant) {
        let failure = report.firstFailure
        let series = report.failureSeries
        let stopped = report.stoppedUnit
        // The services wait for the mounts, so a mount that is starting is the cause of the delay.
        let starting = report.all(.starting).first(where: \.unit.isMount) ?? report.first(.starting)
        let isLate = series.map { now - $0.since >= JobTimeout.firstStart } ?? false

        // Failures come first, because they can move the job, and the operator needs to see why.
        if let failure, !failure.isNotStarted || (isLate && starting == nil && stopped == nil) {
            let cause = JobReason.Cause.other(failure.failureText)
            self.init(.failed, unit: failure.unit.text, cause: cause, movesAt: series?.movesAt)
        } else if let blocked = report.unitBlockedByOtherCluster {
            self.init(.failed, unit: blocked.text)
        } else if let socket = report.first(.notListening) {
            self.init(.failed, unit: socket.unit.text, cause: .notListening)
        } else if let line = report.first(.refused) {
            self.init(.stopped, unit: line.unit.text, cause: .escapingContainer)
        } else if let line = report.first(.unobserved, .frozen) {
            let cause: JobReason.Cause = line.statement == .frozen ? .frozen : .other("unobserved")
            self.init(.stopped, unit: line.unit.text, cause: cause)
        } else if let stopped {
            self.init(.stopped, unit: stopped.text)
        } else if let line = report.first(.masked, .skipped) {
            self.init(
                .stopped,
                unit: line.unit.text,
                cause: line.statement == .masked ? .masked : .skipped
            )
        } else if let line = starting ?? failure {
            self.init(.starting, unit: line.unit.text)
        } else if let script = report.first(.runningWithoutProcess) {
            // An init script that only loads firewall rules looks the same as one whose daemon has
            // failed to start, so report it as running but add a remark.
            self.init(.running, cause: .other("\(script.unit) has left no process"))
        } else if let helper = report.first(.skippedHelper) {
            self.init(.running, cause: .other("\(helper.unit) is skipped by its condition"))
        } else {
            // Oneshot units that have finished and are inactive again do not count as a running
            // job.
            self.init(hasHolder || !report.all(.running).isEmpty ? Kind.running : Kind.none)
        }
    }
}

extension UnitReport.Line {
    /// systemd's words for a failure, without the states that add nothing to "failed".
    fileprivate var failureText: String {
        let words: [String] =
            switch statement {
            case .failed(_, LoadState.notFound.description) where unit.isMount:
                [LoadState.notFound.description, unit.missingMountHint]
            case .failed(let state, let reason): [state] + reason.words
            case .notStarted(let state): ["\(state)", "not-started"]
            default: []
            }
        return words.filter { !["failed", "inactive", "active", ""].contains($0) }.joined(
            separator: ": "
        )
    }
}
