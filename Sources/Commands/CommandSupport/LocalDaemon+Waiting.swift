// SPDX-License-Identifier: Apache-2.0

package import Control
package import ElectClient
package import ElectTypes
import Linux
import SystemPackage

/// After this time a command reports what it waits for: a name may be mistyped, or electd may be
/// stopped.
package let progressDelay = TimeSpan.seconds(3)

/// The result of one attempt during a wait.
package enum Progress<Value> {
    case done(Value)
    /// Why the wait goes on. The advice is given only if it times out.
    case waiting(String, advice: String? = nil)
}

extension LocalDaemon {
    /// What a command waits for, and what else may end the wait.
    package struct Wait {
        /// Completes "waiting …", as in "until the job runs".
        let goal: String
        /// When to tell the user why the command waits; nil for never.
        package var noticeAfter: TimeSpan?
        /// Whether to tell the user again when that reason changes.
        let reportsChanges: Bool
        /// Set this if electctl intercepts the signals that would otherwise end the wait.
        let signals: SignalForwarder?
        /// The errors that waiting may cure. By default, electd may be absent, hang or restart.
        package var outlasts: (ClientError) -> Bool = { $0.exitCode == .unreachable }

        package init(
            goal: String,
            noticeAfter: TimeSpan? = progressDelay,
            reportsChanges: Bool = false,
            signals: SignalForwarder? = nil
        ) {
            self.goal = goal
            self.noticeAfter = noticeAfter
            self.reportsChanges = reportsChanges
            self.signals = signals
        }
    }

    private static let retryInterval = TimeSpan.milliseconds(250)

    /// Waits until `judge` accepts the status, which it gets at once and after each change.
    package func wait<Value>(
        _ wait: Wait,
        judge: (Status) throws -> Progress<Value>
    ) throws(Failure) -> Value {
        var follower = try follow(bridgingRestarts: false)
        var firstReplyBy = Instant.now() + Self.replyTime.lowerBound
        return try repeatAttempts(wait, every: .zero) { wakeAt in
            defer { firstReplyBy = .zero }
            let end = max(wakeAt, firstReplyBy)
            let status = try follower.next(until: end, wakeup: wait.signals?.descriptor.rawValue)
            if let status { return try judge(status) }
            // Any other obstacle means that a starting daemon has not published its files yet.
            let obstacle = follower.obstacle
            if obstacle.exitCode == .unreachable, !wait.outlasts(obstacle) { throw obstacle }
            return .waiting(obstacle.explanation)
        }
    }

    /// Waits for something that no event announces, such as a file or the result of a probe.
    package func poll<Value>(
        _ wait: Wait,
        every interval: TimeSpan = retryInterval,
        attempt: () throws -> Progress<Value>
    ) throws(Failure) -> Value {
        try repeatAttempts(wait, every: interval) { _ in try attempt() }
    }

    /// - Parameter attempt: gets the time until which it may block. It is called at least once.
    private func repeatAttempts<Value>(
        _ wait: Wait,
        every interval: TimeSpan,
        _ attempt: (Instant) throws -> Progress<Value>
    ) throws(Failure) -> Value {
        let noticeAt: Instant = wait.noticeAfter.map { .now() + $0 } ?? .never
        var reported: String?
        while true {
            let reason: String
            var advice = ""
            var obstacle: ClientError?
            do {
                switch try attempt(min(deadline, reported == nil ? noticeAt : .never)) {
                case .done(let value): return value
                case .waiting(let why, let remedy):
                    reason = why.printable
                    advice = remedy.map { "; \($0)" } ?? ""
                }
            } catch let error as ClientError {
                guard wait.outlasts(error) else { throw Failure(error) }
                reason = error.explanation.printable
                obstacle = error
            } catch {
                throw error as? Failure ?? Failure(.failure, "\(error)")
            }
            if wait.signals?.interruption != nil {
                throw Failure(obstacle?.exitCode ?? .failure, reason)
            }
            if deadline <= .now() {
                throw Failure(.timedOut, "timed out waiting \(wait.goal): \(reason)\(advice)")
            }
            // A reason in which only a time has changed is not new.
            let words = wait.reportsChanges ? reason.filter { !$0.isNumber } : ""
            if noticeAt <= .now(), words != reported {
                notice("waiting \(wait.goal): \(reason)")
                reported = words
            }
            let delay = min(obstacle == nil ? interval : Self.retryInterval, deadline - .now())
            waitForInput(at: [wait.signals?.descriptor.rawValue], timeout: delay)
        }
    }

    /// Tells the user why a call in which electd itself waits has not returned yet.
    ///
    /// - Parameter leader: The host that the command wants to see as the leader.
    package func reportWait(for goal: String, leader: WaitLeader.Wanted = .anyone) {
        let reason: String
        do { reason = try briefly.status().reasonToWait(for: leader, at: .now()) } catch {
            reason = error.explanation
        }
        notice("waiting for \(goal): \(reason.printable)")
    }
}
