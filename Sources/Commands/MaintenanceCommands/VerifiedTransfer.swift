// SPDX-License-Identifier: Apache-2.0

import CommandSupport
import Control
import ElectClient
import ElectTypes
import JobRules
import JobTypes
import Linux

/// The steps that `transfer --verify` adds around the transfer. A standby never starts the job, so
/// only moving the job there shows whether it still works after a patch.
struct VerifiedTransfer {
    private let daemon: LocalDaemon
    private let before: Status

    /// The pause also turns failover off, so it is short, and renewed for as long as it is needed.
    /// It is left to expire, because resuming would also end a pause that an operator began meanwhile.
    private static let pause = TimeSpan.seconds(6)

    /// Waits for the scheduled runs that the transfer would interrupt. A backup may take hours, so
    /// the default timeout limits only how long the cluster may be without a leader meanwhile.
    init(to successor: String?, _ options: TimeoutOption, _ socket: SocketOption) throws {
        let limit =
            options.timeout ?? TimeoutOption.standardLimit(at: socket.path) + JobTimeout.steadyRun
        let daemon = socket.daemon.within(limit)
        // Like every change, this one fails at once if electd is not running.
        _ = try daemon.status()
        let wait: LocalDaemon.Wait = .init(goal: "until the job may move")
        var runs = RunWait()
        // The end of a scheduled run has no event.
        before = try daemon.within(options.timeout).poll(wait) {
            let attempt: LocalDaemon = options.timeout == nil ? daemon.within(limit) : daemon
            let status: Status = try attempt.poll(wait) {
                let status: Status = try attempt.status()
                return status.answer.leader == nil ? .waiting(status.text) : .done(status)
            }
            if status.answer.leader == successor { return .done(status) }
            return runs.obstacle(in: status).map { .waiting($0) } ?? .done(status)
        }
        self.daemon = daemon
    }

    /// Watches the job on the new leader, and says what it has seen. If the job fails there, this
    /// transfers it back and throws.
    func verify(_ reply: TransferReply) throws(Failure) -> String {
        var trial = JobTrial(on: reply.to, before: before)
        // Each wait gets the full timeout.
        let daemon = daemon.within(daemon.timeout)
        // `PreemptAfter=` counts from the start of the leadership.
        let preemptAt = preemptAfter.map { reply.from == reply.to ? .zero : Instant.now() + $0 }
        let wait = LocalDaemon.Wait(
            goal: "until the job has run on \(reply.to) for \(JobTimeout.steadyRun.exactText)",
            noticeAfter: JobTimeout.steadyRun + progressDelay
        )
        let verdict: Verdict
        do throws(Failure) {
            verdict = try daemon.poll(wait, every: .milliseconds(50)) {
                let status = try daemon.status()
                let seen = trial.judge(status, at: .now())
                guard case .unknown = seen else { return .done(seen) }
                if let preemptAt { holdOffPreemption(at: preemptAt, from: reply.to, status) }
                return .waiting(seen.reason)
            }
        } catch {
            throw Failure(error.status, "\(error.message); \(undo(reply))")
        }
        if case .yes = verdict { return verdict.reason }
        throw Failure(
            .failure,
            "the job does not work on \(reply.to): \(verdict.reason); \(undo(reply))"
        )
    }

    /// Pauses the automatic moves if `PreemptAfter=` is about to take the job from `host`.
    private func holdOffPreemption(at time: Instant, from host: String, _ status: Status) {
        guard max(time, Instant(status.pausedUntil)) < .now() + Self.pause / 2,
            status.answer.leader == host,
            status.members.contains(where: { $0.mayLead && $0.priority > priority(of: host) })
        else { return }
        try? make(.pause(milliseconds: UInt64(Self.pause.wholeMilliseconds)))
    }

    /// Transfers the job back, and says how that went.
    private func undo(_ reply: TransferReply) -> String {
        // No other host is known to run the job, so a move might only make things worse.
        if reply.from == reply.to { return "\(reply.to) led already, so nothing was transferred" }
        let leader: String
        do throws(ClientError) {
            let limit = TimeoutOption.standardLimit(at: daemon.socket)
            leader = try daemon.within(limit).transfer(to: reply.from).to
        } catch {
            return "it could not be transferred back: \(error.explanation)"
        }
        let result = "the job was transferred back to \(leader)"
        let old = priority(of: reply.to)
        guard preemptAfter != nil, old > priority(of: leader) else {
            return
                "\(result); \(reply.to) can still be elected, so run \(command: "electctl drain \(reply.to)") "
                + "now, and \(command: "electctl undrain \(reply.to)") after the repair"
        }
        // Otherwise `PreemptAfter=` would return the job to the host on which it has just failed.
        var settings = MemberSettings()
        settings.priority = UInt16(clamping: priority(of: leader))
        do { try make(.setMember(name: reply.to, settings)) } catch {
            return "\(result), but preempt-after will undo that unless you stop \(reply.to)"
        }
        return "\(result), and the priority of \(reply.to) was lowered so that the job stays away; "
            + "after the repair, run \(command: "electctl set \(reply.to) priority=\(old)")"
    }

    private var preemptAfter: TimeSpan? {
        before.settings?.preemptAfter.flatMap { $0 == 0 ? nil : .milliseconds(UInt64($0)) }
    }

    private func priority(of host: String) -> Int {
        before.members.first { $0.name == host }.map { Int($0.priority) } ?? 0
    }

    private func make(_ change: Change) throws(ClientError) {
        try daemon.within(Self.pause).make(change, reportsDelay: false)
    }
}
