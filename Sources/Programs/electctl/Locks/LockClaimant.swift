// SPDX-License-Identifier: Apache-2.0

import Control
import ElectClient
import ElectTypes
import Glibc
import Linux
import SystemPackage

// A lock needs nothing from the cluster but labels (`LockClaim`):
//
//   1. While the status shows a rival's claim, wait, and write nothing.
//   2. Add a claim with a new key.
//   3. Read the status. If it has this claim and no rival's, this caller holds the lock.
//   4. Otherwise remove the claim, wait for a random time, and begin again.
//   5. To release the lock, remove the claim.
//
// This is safe because the decrees form one sequence, and each has all labels. Of two holders, the
// one that read the later decree would have seen the other's claim. No clock or lease is involved.

/// Takes and releases one lock, for this host or for this process.
struct LockClaimant {
    let name: String
    let socket: SocketOption
    let isForCommand: Bool
    let signals: SignalForwarder
    /// The keys of this caller's recent claims. They are all removed each time, because a claim whose
    /// outcome was unknown may take effect late.
    private var keys: [String] = []
    /// Whether a claim was sent since the last removal.
    private var mayHaveClaim = false
    /// The longest random delay before the next claim. It grows with each collision.
    private var backoff = Span.zero

    private static let backoffs = Backoff(from: .milliseconds(40), to: .seconds(1))
    private static let retryInterval = Span.milliseconds(250)
    private static let callTimeout = Span.seconds(5)

    private enum Attempt {
        case taken(token: UInt64)
        case held(by: String, remedy: String)
        case collided
    }

    init(_ name: String, at socket: SocketOption, isForCommand: Bool) throws(Failure) {
        self.name = name
        self.socket = socket
        self.isForCommand = isForCommand
        // A reader that has closed standard error must not make this process give up its claim.
        do { signals = try SignalForwarder(surviving: [SIGPIPE]) } catch {
            throw Failure(.failure, error.description)
        }
        Signals.ignoreUntilExec(SIGPIPE)
    }

    /// Returns the fencing token once this caller holds the lock.
    ///
    /// - Parameter deadline: nil if the caller does not want to wait.
    mutating func acquire(until deadline: Instant?) throws(Failure) -> UInt64 {
        do throws(Failure) {
            return try waitForTurn(until: deadline)
        } catch {
            do throws(Failure) { try release(until: .now() + Self.callTimeout) } catch {
                standardError("electctl: \(error.message)")
            }
            if let signal = signals.interruption { die(of: signal) }
            throw error
        }
    }

    /// Removes this caller's claim. That needs a leader, so it waits through an outage, until the
    /// deadline or a signal.
    mutating func release(until deadline: Instant = .never) throws(Failure) {
        var noticeAt = Instant.now() + progressDelay
        while mayHaveClaim, !isRemoved {
            do throws(ClientError) { try removeOwnClaims(within: Self.callTimeout) } catch {
                guard error.mayPass, .now() < deadline, signals.interruption == nil else {
                    throw Failure(
                        error.exitCode,
                        "the lock \(name) may still be held: \(error.explanation); to free it, run "
                            + "'electctl unlock \(name) --force'"
                    )
                }
                if noticeAt <= .now() {
                    standardError(
                        "electctl: waiting to release the lock \(name), which needs electd and a quorum"
                    )
                    noticeAt = .never
                }
                signals.sleep(for: Self.retryInterval)
            }
        }
    }

    private mutating func waitForTurn(until deadline: Instant?) throws(Failure) -> UInt64 {
        var follower = try socket.follow()
        var noticeAt = Instant.now() + progressDelay
        var isCurrent = false
        while signals.interruption == nil {
            let obstacle: String
            var remedy = ""
            do throws(ClientError) {
                if !isCurrent {
                    let left = max((deadline ?? .never) - .now(), Self.retryInterval)
                    try removeOwnClaims(within: min(left, Self.callTimeout))
                }
                let status = try Electd.statusWithLocks(at: socket.path)
                isCurrent = status.answer.role != .unsure
                switch try attempt(after: status) {
                case .taken(let token): return token
                case .held(let holder, let advice):
                    obstacle = holder
                    remedy = "; \(advice)"
                // Never give up after a collision, or all callers could leave a free lock behind.
                case .collided:
                    backoff = Self.backoffs.delay(after: backoff)
                    signals.sleep(for: Span(nanoseconds: .random(in: 0...backoff.nanoseconds)))
                    continue
                }
            } catch {
                guard deadline != nil, error.mayPass, !isRemoved else { throw Failure(error) }
                isCurrent = false
                obstacle = error.explanation
            }
            guard let deadline else { throw Failure(.no, obstacle + remedy) }
            if deadline <= .now() {
                throw Failure(
                    .timedOut,
                    "timed out waiting for the lock \(name): \(obstacle)\(remedy)"
                )
            }
            // Waiting for a turn is normal, so this notice does not advise breaking the lock.
            if noticeAt <= .now() {
                standardError("electctl: waiting for the lock \(name): \(obstacle)")
                noticeAt = .never
            }
            if isCurrent {
                _ = try? follower.next(until: min(deadline, noticeAt), wakeup: signals.descriptor.rawValue)
                signals.sleep(for: Span(nanoseconds: .random(in: 0...backoff.nanoseconds)))
            } else {
                signals.sleep(for: Self.retryInterval)
            }
        }
        throw Failure(.failure)
    }

    /// Steps 1 to 4.
    private mutating func attempt(after before: Status) throws(ClientError) -> Attempt {
        // Two callers that waited with late claims of their own would wait for each other forever.
        if before.locks.contains(where: { keys.contains($0.key) }) { return try withdraw() }
        if let rival = rivals(in: before).first {
            return .held(by: before.holder(of: rival), remedy: rival.remedy)
        }
        // A host that locks again needs a new claim, because an `unlock` of its old one may still be
        // under way. The claim keeps its age, so that a forgotten lock is still noticed.
        let older = before.claims(to: name)
        let since = older.map(\.since).min() ?? UInt32(clamping: WallClock.seconds)
        let label = LockClaim.label(for: name, since: since, by: try process(in: before))
        keys = keys.suffix(15) + [label.key]
        mayHaveClaim = true
        do throws(ClientError) {
            try change([label.key], to: [label], on: before.selfName)
        } catch .answered(.refused(let reason)) {
            mayHaveClaim = false
            // Other callers on this host may have used up its labels for a moment.
            try removeOwnClaims(within: Self.callTimeout)
            let after = try Electd.statusWithLocks(at: socket.path)
            if after.answer.decree != before.answer.decree { return .collided }
            throw .answered(.refused(reason))
        }
        let after = try Electd.statusWithLocks(at: socket.path)
        guard rivals(in: after).isEmpty, after.locks.contains(where: { $0.key == label.key }) else {
            return try withdraw()
        }
        // After Ctrl-C, the caller must not go on with its work.
        if signals.interruption != nil { return try withdraw() }
        // If this fails, the host merely has two claims, and `unlock` removes both.
        if !older.isEmpty { try? change(older.map(\.key), on: after.selfName) }
        return .taken(token: after.answer.decree)
    }

    private mutating func withdraw() throws(ClientError) -> Attempt {
        mayHaveClaim = true
        try removeOwnClaims(within: Self.callTimeout)
        return .collided
    }

    private func rivals(in status: Status) -> [LockClaim] {
        status.claims(to: name).filter { claim in
            !keys.contains(claim.key) && (isForCommand || !status.isHeldByThisHost(claim))
        }
    }

    private func process(in status: Status) throws(ClientError) -> LockClaim.Process? {
        guard isForCommand else { return nil }
        var electd = try Electd(socket: socket.path)
        let own = try electd.members().members.first { $0.member.name == status.selfName }
        // A daemon in a container may have a boot ID of its own, which changes with each restart.
        let isSameBoot = BootClock.bootID(status.answer.bootID) == (try? BootClock.bootID())
        return LockClaim.Process(
            pid: CurrentProcess.id,
            bootID: isSameBoot ? status.answer.bootID : nil,
            identity: own?.identity ?? ""
        )
    }

    /// This also brings the local status up to date, and checks the caller's permission.
    private mutating func removeOwnClaims(within timeout: Span) throws(ClientError) {
        let host = try Electd.status(at: socket.path).selfName
        try Electd.changeClaims(keys, on: host, at: socket.path, timeout: Duration(timeout))
        mayHaveClaim = false
    }

    private func change(
        _ keys: [String],
        to labels: [Labels.Pair] = [],
        on host: String
    ) throws(ClientError) {
        let timeout = Duration(Self.callTimeout)
        try Electd.changeClaims(keys, to: labels, on: host, at: socket.path, timeout: timeout)
    }

    /// Whether this host was removed from its cluster, which has freed its locks.
    private var isRemoved: Bool {
        (try? PublicFiles(beside: socket.path).lastStatus())?.noLeaderCause == .removed
    }
}

extension ClientError {
    /// Whether the call may succeed after an election, an outage or a restart of electd.
    fileprivate var mayPass: Bool { [.unreachable, .unknown, .timedOut].contains(exitCode) }
}
