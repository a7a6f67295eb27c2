// SPDX-License-Identifier: Apache-2.0

public import Control
package import Linux
import SystemPackage

extension Electd {
    /// Waits until a leader matches `wanted`, without blocking a thread of Swift concurrency.
    ///
    /// This is the asynchronous form of ``waitLeader(_:socket:timeout:)``, so it also waits for
    /// electd to start.
    ///
    /// Prefer ``follow(socket:)``, or ``lead(program:socket:onOverrun:log:work:)`` to run work,
    /// because this call does not tell you when the leadership ends.
    ///
    /// - Parameters:
    ///   - wanted: the leader to wait for. Its `timeoutMilliseconds` is ignored.
    ///   - socket: the path of electd's socket, or nil for ``socket``.
    ///   - timeout: the longest time to wait, or nil to wait forever.
    /// - Throws: `CancellationError` as soon as the task is cancelled, or a ``ClientError``, which
    ///   is `answered(.timedOut)` after the timeout.
    public static func leader(
        matching wanted: WaitLeader,
        socket: String? = nil,
        timeout: Duration? = nil
    ) async throws -> LeaderReply {
        let socket = socket ?? Electd.socket
        return try await onClientThread(for: socket) {
            try waitLeader(wanted, socket: socket, timeout: timeout)
        }
    }

    /// Waits until a leader matches `wanted`.
    ///
    /// Any user may wait, because the status files stand in for a forbidden socket. The wait
    /// continues if electd is not running yet, restarts, or is too busy.
    ///
    /// Prefer ``follow(socket:)``, or ``lead(program:socket:onOverrun:log:work:)`` to run work,
    /// because this call blocks its thread, and does not tell you when the leadership ends.
    ///
    /// - Parameters:
    ///   - wanted: the leader to wait for. Its `timeoutMilliseconds` is ignored.
    ///   - socket: the path of electd's socket, or nil for ``socket``.
    ///   - timeout: the longest time to wait, or nil to wait forever.
    /// - Throws: `answered(.timedOut)` after the timeout.
    public static func waitLeader(
        _ wanted: WaitLeader,
        socket: String? = nil,
        timeout: Duration? = nil
    ) throws(ClientError) -> LeaderReply {
        let socket = socket ?? Electd.socket
        return try waitLeader(wanted, socket: socket, until: deadline(after: timeout)) { true }
    }

    /// Lets the daemon wait, which costs nothing however long it takes. If this process may not ask
    /// it, or cannot use its reply, follows the status instead.
    ///
    /// - Parameter isUsable: a further condition, which a renewal of the lease can fulfil.
    package static func waitLeader(
        _ wait: WaitLeader,
        socket: String,
        until end: Instant,
        isUsable: () -> Bool
    ) throws(ClientError) -> LeaderReply {
        do {
            let left: Duration? = end == .never ? nil : Duration(end - .now())
            let answer = try waitOnSocket(wait, socket: socket, timeout: left)
            if isUsable() { return answer }
        } catch  where error.isForbidden {}

        let wakeup = Wakeup.current
        var follower = try StatusFollower(socket: socket)
        var anyValidity = wait
        anyValidity.minimumValidityMilliseconds = 0
        var wakeAt = end
        while wakeup?.isCancelled != true {
            let status = try follower.next(until: wakeAt, wakeup: wakeup?.event.descriptor.rawValue)
            if let status, isUsable(), wait.isSatisfied(by: status.answer, now: UInt64(.now())) {
                return status.answer
            }
            if let refusal = status.flatMap(wait.refusal) { throw .answered(refusal) }
            guard .now() < end else {
                let reason = status?.reasonToWait(for: wait.wanted, at: .now())
                throw timedOut((reason ?? follower.obstacle.description).printable)
            }
            // Nothing announces a renewal, after which the validity is longest. If only that is
            // missing, look again soon; it comes within a heartbeat, or the lease expires.
            let awaitsRenewal = status.map { anyValidity.isSatisfied(by: $0.answer, now: 0) }
            wakeAt = awaitsRenewal == true ? min(end, .now() + .milliseconds(10)) : end
        }
        throw .unreachable(socket: socket, .canceled)
    }

    /// Waits for a leader, but fails at once if the socket is forbidden.
    package static func waitOnSocket(
        _ wanted: WaitLeader,
        socket: String,
        timeout: Duration?
    ) throws(ClientError) -> LeaderReply {
        let deadline = deadline(after: timeout)
        var backoff = ConnectBackoff()
        while true {
            var wait = wanted
            let left = max(1, (deadline - .now()).millisecondsUp)
            wait.timeoutMilliseconds = deadline == .never ? 0 : UInt64(left)
            var obstacle: ClientError?
            do {
                var electd = Electd(
                    over: try Connection(startingAt: socket, until: deadline, &backoff)
                )
                // electd reports the timeout itself; allow 100 ms for that reply.
                let limit = deadline + .milliseconds(100)
                let reply: LeaderReply = try electd.call(.waitLeader(wait), deadline: limit)
                // The lease may have ended while the reply was on its way.
                if wanted.isSatisfied(by: reply, now: UInt64(.now())) { return reply }
                backoff.end()
            } catch .silent {
                throw timedOut(ClientError.silent(socket: socket).description)
            } catch .answered(.busy(let text)) {
                obstacle = .answered(.busy(text))
            } catch {
                // electd restarts or stops: ask again.
                guard error.mayEndWhenDaemonStarts else { throw error }
                obstacle = error
            }
            if deadline <= .now() { throw timedOut(obstacle?.description) }
        }
    }
}

private func timedOut(_ reason: String?) -> ClientError {
    let rest = reason.map { ": \($0)" } ?? "; see \(command: "electctl status")"
    return .answered(.timedOut("there was no matching leader in time\(rest)"))
}
