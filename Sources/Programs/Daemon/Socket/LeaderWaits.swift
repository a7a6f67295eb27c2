// SPDX-License-Identifier: Apache-2.0

internal import Control
internal import ElectTypes
internal import Election

extension ControlServer {
    /// The reply to WaitLeader; nil if the call must continue to wait.
    func reply(to wait: WaitLeader, at now: Instant) -> [UInt8]? {
        let answer = host.leader(at: now)
        if wait.isSatisfied(by: answer, now: UInt64(now)) { return host.leaderBytes(at: now) }
        // Refuse a minimum validity that the lease can never satisfy. Check this only while there
        // is a leader, because this host's settings may otherwise be outdated.
        guard wait.minimumValidityMilliseconds > 0, answer.role != .unsure,
            let settings = host.status(at: now).settings,
            let lease = settings.lease, let heartbeat = settings.heartbeat
        else { return nil }
        let margin = JobMargin(
            lease: .milliseconds(UInt64(lease)),
            heartbeat: .milliseconds(UInt64(heartbeat))
        )
        let isOwnLease =
            switch wait.wanted {
            case .thisHost: true
            case .anotherHost: false
            case .anyone: answer.role == .leader
            case .host(let name): name == host.name
            }
        // A follower learns of each renewal only with the next heartbeat.
        let longest = (margin.validity - (isOwnLease ? .zero : margin.interval)).wholeMilliseconds
        guard wait.minimumValidityMilliseconds >= longest else { return nil }
        let why = """
            no answer can be valid for \(exactText(milliseconds: wait.minimumValidityMilliseconds)), \
            because the lease is \(exactText(milliseconds: lease)); ask for less than \
            \(exactText(milliseconds: longest)), or raise the lease with 'electctl set'
            """
        return ControlError.refused(why).reply()
    }
}
