// SPDX-License-Identifier: Apache-2.0

import Control
import FakeElectd
import JobRules
import Linux
import Testing

@testable import electd_switch

@Suite("a daemon that is descheduled while it writes the lease page")
struct LeaseWatchTests {
    /// Lets a watch read a valid lease. Then changes the page in place, and leaves its sequence odd.
    private func times(after change: (inout LeaseFields) -> Void) throws -> (
        before: LeaseTimes, after: LeaseTimes?
    ) {
        let directory = try TemporaryDirectory()
        var fields = LeaseFields(
            answer: .leader,
            bootID: try BootClock.bootID(),
            epoch: 7,
            decree: 9,
            validUntil: UInt64(Instant.now() + .seconds(600)),
            writtenAt: UInt64(Instant.now()),
            leader: "db1",
            selfName: "db1",
            clusterID: Array(0..<16),
            timeNamespace: try BootClock.timeNamespace()
        )
        let path = try directory.replace("lease", with: fields.page(sequence: 2))
        var watch = LeaseWatch(runtime: directory.path, stopGuard: nil)
        let before = watch.times()
        change(&fields)
        try File.open(path, .readWrite).write(fields.page(sequence: 11), at: 0)
        let after = watch.times()
        return (try #require(before), after)
    }

    @Test("the guard leaves the job alone until the end of the lease")
    func keepsTheJob() throws {
        let (before, after) = try times { _ in }
        var rules = GuardRules()
        _ = rules.step(hasListedUnits: true, lease: before, getsNotifications: true, at: .now())
        let actions = rules.step(
            hasListedUnits: true,
            lease: after,
            getsNotifications: true,
            at: .now()
        )
        #expect(actions.isEmpty)
        #expect(rules.deadline == before.killAt)
    }

    @Test("renewals and decrees count although the reader has slept through them")
    func seesRenewals() throws {
        let (before, after) = try times {
            $0.validUntil += 5_000_000_000
            $0.writtenAt += 5_000_000_000
            $0.decree += 1
        }
        #expect(after?.killAt == before.killAt + .seconds(5))
    }

    @Test("a lease that was withdrawn since the last reading stays withdrawn")
    func seesWithdrawals() throws {
        for answer in [LeaseAnswer.unsure, .follower, .closed] {
            #expect(try times { $0.answer = answer }.after == nil)
        }
        #expect(try times { $0.validUntil = $0.writtenAt }.after == nil)
    }

    @Test("a half-written page begins no new leadership")
    func beginsNothing() throws {
        #expect(try times { $0.epoch += 1 }.after == nil)
        #expect(try times { $0.clusterID[0] += 1 }.after == nil)
    }
}
