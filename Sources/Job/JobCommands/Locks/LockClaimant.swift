// SPDX-License-Identifier: Apache-2.0

import CommandSupport
import Control
import ElectClient
import ElectTypes
import Glibc
import Linux

// A lock needs nothing from the cluster but labels (`LockClaim`):
//
//   1. While the status shows a rival's claim, wait, and write nothing.
//   2. Add a claim with a new key. If the leader refuses it because of a rival, begin again.
//   3. Read the status. If it has this claim and no rival's, this caller holds the lock.
//   4. Otherwise remove the claim, wait for a random time, and begin again.
//   5. To release the lock, remove the claim.
//
// This is safe because the decrees form one sequence, and each has all labels. Of two holders, the
// one that read the later decree would have seen the other's claim. No clock or lease is involved.
// With step 4, the lock does not depend on the leader's refusal of a second claim.
//
// The claim for a command also has a `LockRecord`, with which the daemon can do step 5.

/// Takes and releases one lock, for this host or for this process.
struct LockClaimant {
    let name: String
    let daemon: LocalDaemon
    let isForCommand: Bool
    let signals: SignalForwarder
    /// The keys of this caller's recent claims. They are all removed each time, because a claim whose
    /// outcome was unknown may take effect late.
    private var keys: [String] = []
    /// Whether a claim was sent since the last removal.
    private var mayHaveClaim = false
    /// The record of a claim that has taken effect, until that claim is removed.
    private var record: LockRecord?
    /// Whether the daemon will remove the last claim if this process cannot.
    private var canDaemonRelease = false
    /// Whether the leader has confirmed that this host has the newest decree, with no outage since.
    private var isCurrent = false
    /// The longest random delay before the next claim. It grows only in step 4.
    private var backoff = TimeSpan.zero

    private static let backoffs = Backoff(from: .milliseconds(40), to: .seconds(1))
    /// How long the leader may take for a change. The shorter time applies near the deadline.
    private static let changeTime: ClosedRange<TimeSpan> =
        TimeSpan.milliseconds(250)...TimeSpan.seconds(5)
    /// How long to try a release that the daemon can finish. The last call still ends within 5 s.
    private static let releaseTime = TimeSpan.seconds(4)

    init(_ name: String, at daemon: LocalDaemon, isForCommand: Bool) throws(Failure) {
        self.name = name
        self.daemon = daemon
        self.isForCommand = isForCommand
        // A reader that has closed standard error must not make this process give up its claim.
        do { signals = try SignalForwarder(surviving: [SIGPIPE]) } catch {
            throw Failure(.failure, error.description)
        }
        Signals.ignoreUntilExec(SIGPIPE)
    }

    /// Returns the fencing token once this caller holds the lock.
    mutating func acquire(waits: Bool) throws -> UInt64 {
        do {
            let token: UInt64 = try waits ? waitForTurn() : takeAtOnce()
            if isForCommand {
                try beginRecord()
                try checkDeadline()
            }
            return token
        } catch {
            do throws(Failure) { try release(within: Self.changeTime.upperBound) } catch {
                standardError("electctl: \(error.message)")
            }
            if let signal = signals.interruption { die(of: signal) }
            throw error
        }
    }

    /// Removes this caller's claim, which needs a leader. Unless the daemon can do that later, this
    /// waits through an outage, until the timeout or a signal.
    mutating func release(within timeout: TimeSpan? = nil) throws(Failure) {
        if record?.end() == false { canDaemonRelease = false }
        let daemon = daemon.within(canDaemonRelease ? Self.releaseTime : timeout)
        var wait = LocalDaemon.Wait(goal: "to release the lock \(name)", signals: signals)
        wait.outlasts = \.mayPass
        if canDaemonRelease { wait.noticeAfter = nil }
        do throws(Failure) {
            try daemon.poll(wait) {
                guard mayHaveClaim, !isRemoved else { return .done(()) }
                try removeOwnClaims(on: daemon.status().selfName, until: daemon.deadline)
                return .done(())
            }
        } catch {
            guard canDaemonRelease else {
                throw Failure(
                    error.status,
                    "the lock \(name) may still be held: \(error.message); to free it, run "
                        + "\(command: "electctl unlock \(name) --force")"
                )
            }
            // An unanswered claim has not shown whether the daemon is new enough to remove it.
            guard record != nil else {
                throw Failure(
                    error.status,
                    "the lock \(name) may be granted late, and electd should then release it; if it "
                        + "stays, run \(command: "electctl unlock \(name) --force")"
                )
            }
            notice("electd will release the lock \(name) once it runs and has a quorum")
        }
    }

    private mutating func beginRecord() throws(Failure) {
        guard let record else { return }
        let supervisors = LockSupervisors(socket: daemon.socket)
        do {
            try record.begin(in: supervisors.leaderUnit, guards: supervisors.guards)
            // LVM's commands warn about every descriptor that they inherit.
            ProcessEnvironment["LVM_SUPPRESS_FD_WARNINGS"] = "1"
        } catch {
            // An empty record would tell the daemon that the command has never started.
            do { try record.remove() } catch { throw Failure(error) }
        }
    }

    private func checkDeadline() throws(Failure) {
        guard daemon.deadline <= .now() else { return }
        throw Failure(
            .timedOut,
            "timed out waiting for the lock \(name): the cluster has not granted it in time"
        )
    }

    private mutating func takeAtOnce() throws -> UInt64 {
        switch try takeIfFree(on: daemon.status().selfName) {
        case .done(let token): return token
        case .waiting(let holder, let advice):
            throw Failure(.no, [holder, advice].compactMap(\.self).joined(separator: "; "))
        }
    }

    private mutating func waitForTurn() throws(Failure) -> UInt64 {
        var wait = LocalDaemon.Wait(goal: "for the lock \(name)", signals: signals)
        wait.outlasts = { [self] error in error.mayPass && !isRemoved }
        return try daemon.wait(wait) { status in
            guard status.answer.role != .unsure else {
                isCurrent = false
                // The answer may have expired because electd hangs. A read finds that out by the
                // deadline, whereas a change would wait beyond it.
                return try takeIfFree(on: daemon.status().selfName)
            }
            // The status of an event may be old, so it can only be a reason to keep waiting.
            if isCurrent, !hasOwnClaim(in: status), let held = obstacle(in: status) { return held }
            return try takeIfFree(on: status.selfName)
        }
    }

    /// Tries again after a collision, or all callers could leave a free lock behind.
    private mutating func takeIfFree(on host: String) throws -> Progress<UInt64> {
        if !isCurrent { try removeOwnClaims(on: host, until: daemon.deadline) }
        isCurrent = false
        while true {
            signals.sleep(for: TimeSpan(nanoseconds: .random(in: 0...backoff.nanoseconds)))
            if signals.interruption != nil { throw Failure(.failure) }
            let status: Status = try daemon.status()
            try refuseNesting(in: status)
            if let progress = try attempt(after: status) {
                isCurrent = true
                return progress
            }
            try checkDeadline()
        }
    }

    /// A holder that waits for this process would never release the lock, and so block all hosts.
    /// The lock is not re-entrant, because parallel children would then run together.
    private func refuseNesting(in status: Status) throws(Failure) {
        guard let outer = rivals(in: status).first(where: status.enclosesThisProcess) else {
            return
        }
        throw Failure(
            .no,
            "this command already runs under the lock \(name), and would wait for it forever: "
                + "\(status.holder(of: outer)); remove the inner \(command: "electctl lock")"
        )
    }

    /// Steps 1 to 4. Returns nil if the caller must begin again.
    private mutating func attempt(after before: Status) throws(ClientError) -> Progress<UInt64>? {
        let host = before.selfName
        // Two callers that waited with late claims of their own would wait for each other forever.
        if hasOwnClaim(in: before) { return try withdraw(on: host) }
        if let held = obstacle(in: before) { return held }
        // A host that locks again needs a new claim, because an `unlock` of its old one may still be
        // under way. The claim keeps its age, so that a forgotten lock is still noticed.
        let older = before.claims(to: name)
        let since = older.map(\.since).min() ?? UInt32(clamping: WallClock.seconds)
        let process: LockClaim.Process? = try process(in: before)
        var label = LockClaim.label(for: name, since: since, by: process)
        // If the outcome stays unknown, this record is left empty and unlocked, so that the daemon
        // removes a claim that takes effect late.
        let directory = RuntimeFile.locks.path(beside: daemon.socket)
        let newRecord: LockRecord? = isForCommand ? try? LockRecord(label.key, in: directory) : nil
        // A failed creation may have left such a record too, so its key must not be used.
        if newRecord == nil { label = LockClaim.label(for: name, since: since, by: process) }
        keys = keys.suffix(15) + [label.key]
        mayHaveClaim = true
        canDaemonRelease = newRecord != nil
        do throws(ClientError) {
            try change([label.key], to: [label], on: host)
        } catch {
            guard error.isRefusal else { throw error }
            mayHaveClaim = false
            keys.removeLast()
            try? newRecord?.remove()
            // Usually a rival was quicker. The refusal is final only if nothing has changed.
            if try daemon.status().answer.decree != before.answer.decree { return nil }
            try removeOwnClaims(on: host)
            if try daemon.status().answer.decree != before.answer.decree { return nil }
            throw error
        }
        record = newRecord
        canDaemonRelease = false
        let after = try daemon.status()
        guard rivals(in: after).isEmpty, let own = after.locks.first(where: { $0.key == label.key })
        else {
            backoff = Self.backoffs.delay(after: backoff)
            return try withdraw(on: host)
        }
        // The daemon says whether the holder is gone only if it has found the record.
        canDaemonRelease = own.isHolderGone != nil
        // After Ctrl-C, the caller must not go on with its work.
        if signals.interruption != nil { return try withdraw(on: host) }
        // If this fails, the host merely has two claims, and `unlock` removes both.
        if !older.isEmpty { try? change(older.map(\.key), on: host) }
        return .done(after.answer.decree)
    }

    private mutating func withdraw(on host: String) throws(ClientError) -> Progress<UInt64>? {
        mayHaveClaim = true
        try removeOwnClaims(on: host)
        return nil
    }

    private func hasOwnClaim(in status: Status) -> Bool {
        status.locks.contains { keys.contains($0.key) }
    }

    private func obstacle(in status: Status) -> Progress<UInt64>? {
        rivals(in: status).first.map { .waiting(status.holder(of: $0), advice: $0.remedy) }
    }

    private func rivals(in status: Status) -> [LockClaim] {
        status.claims(to: name).filter { claim in
            !keys.contains(claim.key) && (isForCommand || !status.isHeldByThisHost(claim))
        }
    }

    private func process(in status: Status) throws(ClientError) -> LockClaim.Process? {
        guard isForCommand else { return nil }
        let reply = try daemon.read { electd throws(ClientError) in try electd.members() }
        let own = reply.members.first { $0.member.name == status.selfName }
        // A daemon in a container may have a boot ID of its own, which changes with each restart.
        let isSameBoot = BootClock.bootID(status.answer.bootID) == (try? BootClock.bootID())
        return LockClaim.Process(
            pid: CurrentProcess.id,
            bootID: isSameBoot ? status.answer.bootID : nil,
            identity: own?.identity ?? ""
        )
    }

    /// This also brings the local status up to date, and checks the caller's permission.
    private mutating func removeOwnClaims(on host: String, until end: Instant = .never)
        throws(ClientError)
    {
        let time: TimeSpan = min(end, .now() + Self.changeTime.upperBound) - .now()
        var daemon = daemon.within(max(time, Self.changeTime.lowerBound))
        if canDaemonRelease, end != .never { daemon.replyGrace = Self.changeTime.lowerBound }
        try daemon.changeClaims(keys, on: host)
        mayHaveClaim = false
        try? record.take()?.remove()
    }

    private func change(
        _ keys: [String],
        to labels: [Labels.Pair] = [],
        on host: String
    ) throws(ClientError) {
        try daemon.within(Self.changeTime.upperBound).changeClaims(keys, to: labels, on: host)
    }

    /// Whether this host was removed from its cluster, which has freed its locks.
    private var isRemoved: Bool {
        (try? PublicFiles(beside: daemon.socket).lastStatus())?.noLeaderCause == .removed
    }
}

extension ClientError {
    /// Whether the call may succeed after an election, an outage, a restart of electd, or when electd
    /// is less busy.
    var mayPass: Bool { [.unreachable, .unknown, .timedOut].contains(exitCode) }

    var isBusy: Bool { if case .answered(.busy) = self { true } else { false } }

    /// Whether the change has certainly not been made.
    fileprivate var isRefusal: Bool { if case .answered(.refused) = self { true } else { isBusy } }
}
