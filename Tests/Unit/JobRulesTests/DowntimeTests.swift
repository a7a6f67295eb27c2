// SPDX-License-Identifier: Apache-2.0

import ElectTypes
import JobRules
import JobTypes
import Testing

@Suite struct DowntimeTests {
    private final class Follower {
        private var downtime = Downtime()
        private(set) var ended: [String] = []

        /// A heartbeat at this second, with a lease of two.
        func hears(_ host: String, _ kind: JobState.Kind?, since: Int = 0, at time: Int) {
            var job = kind.map { JobState($0) }
            job?.since = second(since)
            note(.init(host: host, isOwn: false, validUntil: second(time + 2), job: job), time)
        }

        func isUnsure(at time: Int) { note(nil, time) }

        private func second(_ count: Int) -> Instant { Instant.zero + .seconds(count) }

        private func note(_ leader: Downtime.Leadership?, _ time: Int) {
            ended += downtime.update(leader, at: second(time)).map { period in
                let begin = period.begin - second(0)
                let end = period.end - second(0)
                let cause = period.cause?.kind.rawValue ?? "lost"
                return
                    "\(period.lack) \(begin.wholeSeconds)-\(end.wholeSeconds) \(period.host) \(cause)"
            }
        }
    }

    private let host = Follower()

    @Test("a failover counts from the last heartbeat")
    func failover() {
        host.hears("a", .running, at: 10)
        host.isUnsure(at: 12)
        host.hears("b", .starting, since: 13, at: 13)
        host.hears("b", .running, since: 17, at: 14)
        #expect(host.ended == ["leader 10-13 a lost", "job 10-14 a lost"])
    }

    @Test("a failure is one outage through restarts and a hand-over, and keeps its first cause")
    func failure() {
        host.hears("a", .failed, since: 3, at: 10)
        host.hears("a", .starting, since: 11, at: 11)
        host.isUnsure(at: 12)
        host.hears("b", .running, since: 13, at: 13)
        #expect(host.ended == ["leader 12-13 a lost", "job 3-13 a failed"])
    }

    @Test("a restart that ends in a failure is recorded as that failure")
    func failedRestart() {
        for (time, kind) in [JobState.Kind.running, .starting, .failed, .running].enumerated() {
            host.hears("a", kind, since: time, at: time)
        }
        #expect(host.ended == ["job 1-3 a failed"])
    }

    @Test("a host that was cut off or stalled reports only what the cluster has lacked")
    func cutOff() {
        host.hears("a", .running, at: 10)
        host.isUnsure(at: 12)
        host.hears("a", .running, at: 60)
        #expect(host.ended == [])
        host.hears("b", .running, since: 70, at: 100)
        #expect(host.ended == ["leader 60-70 a lost", "job 60-70 a lost"])
    }

    @Test(
        "the first start, a silent electd-switch and a leader that has reported no state are not outages of the job"
    )
    func noOutage() {
        host.isUnsure(at: 1)
        host.hears("a", .starting, since: 2, at: 2)
        host.hears("a", .running, since: 3, at: 3)
        host.hears("a", .unknown, since: 4, at: 4)
        host.hears("a", .running, since: 5, at: 5)
        host.isUnsure(at: 6)
        host.hears("old", nil, at: 7)
        host.isUnsure(at: 8)
        host.hears("a", .running, since: 9, at: 9)
        #expect(host.ended == ["leader 6-7 a lost", "leader 8-9 old lost"])
    }
}
