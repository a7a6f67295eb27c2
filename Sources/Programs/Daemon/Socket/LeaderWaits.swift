// SPDX-License-Identifier: Apache-2.0

internal import Control
internal import ElectTypes

extension ControlServer {
    /// The reply to WaitLeader; nil if the call must continue to wait.
    func reply(to wait: WaitLeader, at now: Instant) -> [UInt8]? {
        let answer = host.leader(at: now)
        if wait.isSatisfied(by: answer, now: UInt64(now)) { return host.leaderBytes(at: now) }
        guard wait.minimumValidityMilliseconds > 0 else { return nil }
        return wait.refusal(by: host.status(at: now))?.reply()
    }
}
