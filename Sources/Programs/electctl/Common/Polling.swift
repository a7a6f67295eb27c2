// SPDX-License-Identifier: Apache-2.0

import Control
import ElectClient
import ElectTypes
import Linux

/// The answer to a question about the cluster, with its reason.
enum Verdict: Equatable {
    case yes(String)
    case no(String)
    case unknown(String)

    var reason: String {
        switch self {
        case .yes(let reason), .no(let reason), .unknown(let reason): reason.printable
        }
    }
}

extension Instant {
    /// When a `--timeout` that begins now ends. A missing one and 0 both mean never.
    static func deadline(forTimeout timeout: Span?) -> Instant {
        guard let timeout, timeout != .zero else { return .never }
        return .now() + timeout
    }
}

/// Repeats a question until the answer is yes. electd may not run yet, or restart meanwhile.
///
/// - Parameter question: gets the time until which it may wait for a change.
func waitUntil(
    _ goal: String,
    timeout: Span?,
    interval: Span = .milliseconds(250),
    noticeAfter: Span = progressDelay,
    _ question: (Instant) throws(ClientError) -> Verdict
) throws(Failure) -> Verdict {
    let deadline = Instant.deadline(forTimeout: timeout)
    var noticeAt = Instant.now() + noticeAfter
    while true {
        let verdict: Verdict
        do throws(ClientError) {
            verdict = try question(min(deadline, noticeAt))
        } catch {
            guard error.exitCode == .unreachable else { throw Failure(error) }
            verdict = .unknown(error.explanation)
        }
        if case .yes = verdict { return verdict }
        if deadline <= .now() {
            throw Failure(.timedOut, "timed out waiting until \(goal): \(verdict.reason)")
        }
        if noticeAt <= .now() {
            standardError("electctl: waiting until \(goal): \(verdict.reason)")
            noticeAt = .never
        }
        sleep(for: interval)
    }
}
