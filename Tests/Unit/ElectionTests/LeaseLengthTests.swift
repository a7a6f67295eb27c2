// SPDX-License-Identifier: Apache-2.0

import ElectTypes
import LongTests
import Testing

@testable import Election
@testable import Scenarios

/// The set lease is the shortest one. If it cannot be held, a longer one is in force for
/// as long as necessary.
@Suite("the length of the lease")
struct LeaseLengthTests {
    private func settings(_ stage: Stage) throws -> Settings {
        try #require(stage["n1"].record.decided).state.settings
    }

    @Test(
        "a cluster that is founded over a slow network gets a longer lease, and the set one back later",
        .long
    )
    func slowAtFirst() throws {
        let stage = Stage()
        stage.run("nodes lease=1s n1 n2 n3", "trip 550ms", "start", "advance 30s")
        #expect(stage.commonLeader != nil)
        #expect(try settings(stage).lease >= .milliseconds(2000))
        #expect(try settings(stage).configuredLeaseMilliseconds == 1000)
        #expect(stage.tells("no leader could hold the 1s"))

        stage.run("trip 1ms", "advance 595s")
        #expect(
            try settings(stage).configuredLeaseMilliseconds == 1000,
            "not before ten minutes are over"
        )
        stage.run("advance 30s")
        #expect(try settings(stage).lease == .milliseconds(1000))
        #expect(try settings(stage).configuredLeaseMilliseconds == nil)
        #expect(stage.commonLeader != nil)
    }

    @Test("a lease that two lost heartbeats would end is made longer by the leader")
    func tooTight() throws {
        let stage = Stage()
        stage.run("cluster n1 n2 n3", "trip 150ms", "advance 8s")
        #expect(try settings(stage).lease == .milliseconds(500))
        stage.run("advance 10s")
        #expect(try settings(stage).lease > .milliseconds(560))
        #expect(stage.commonLeader != nil)
    }

    @Test("a short pause of the leader or of the network does not lengthen the lease", .long)
    func paused() throws {
        let stage = Stage()
        stage.run("cluster n1 n2 n3")
        for _ in 0..<5 {
            stage.run("freeze n1", "advance 480ms", "resume n1", "advance 3s")
            stage.run("partition n1 | n2 n3", "advance 2s", "heal", "advance 3s")
        }
        #expect(try settings(stage).lease == .milliseconds(500))
    }

    @Test("a slow disk does not lengthen a lease that is renewed in time")
    func slowDisk() throws {
        let stage = Stage("cluster n1 n2 n3")
        stage.run("sync 400ms", "ask n1 set max-voters=5", "advance 3s", "sync 1ms", "advance 12s")
        #expect(try settings(stage).maxVoters == 5)
        #expect(try settings(stage).lease == .milliseconds(500) && stage.newest?.epoch == 1)
    }

    @Test("an explicit down-after grows with the lease, and returns with it", .long)
    func downAfter() throws {
        let stage = Stage()
        stage.run("cluster n1 n2 n3", "ask n1 set down-after=500ms", "advance 1s")
        stage.run("trip 150ms", "advance 18s")
        let longer = try settings(stage)
        #expect(longer.lease > .milliseconds(500) && longer.downAfter == longer.lease)

        var writer = FieldWriter()
        longer.encode(into: &writer)
        var row = FieldReader(writer.bytes)
        var copy = row
        #expect(try Settings(from: &copy) == longer)
        var written: [UInt32] = []
        while let field = try row.next() {
            if field.tag == Setting.downAfter.rawValue { written.append(try field.number()) }
        }
        #expect(written == [500])

        // A stored decree may repeat the field with the length of the lease.
        var stored = FieldWriter()
        for value: UInt32 in [500, 709] { stored.put(Setting.downAfter.rawValue, value) }
        copy = FieldReader(stored.bytes)
        #expect(try Settings(from: &copy).downAfterMilliseconds == 500)

        stage.run("trip 1ms", "advance 5s", "ask n1 set lease=500ms", "advance 1s")
        #expect(try settings(stage).downAfter == .milliseconds(500))
    }

    @Test("a lease that many joins have made longer returns in seconds, but only once", .long)
    func burst() throws {
        let stage = Stage()
        stage.run("cluster n1 n2 n3", "ask n1 set auto-promote=no", "advance 3s", "trip 150ms")
        for number in 4...11 { stage.run("spare n\(number)", "start n\(number)") }
        stage.run("advance 16s")
        #expect(stage["n1"].record.decided?.state.members.count == 11)
        #expect(!stage.decrees.values.contains { $0.state.cause == .down }, "a new member is up")
        #expect(try settings(stage).lease > .milliseconds(500))
        stage.run("trip 1ms", "advance 6s")
        #expect(try settings(stage).lease == .milliseconds(500))
        stage.run("trip 150ms", "advance 12s", "trip 1ms", "advance 6s")
        #expect(try settings(stage).lease > .milliseconds(500))
    }

    @Test(
        "a stall of a voter or of the disk keeps the lease long for 20 s at most",
        arguments: [
            ["freeze n3", "advance 25s", "resume n3", "advance 10ms"],
            ["sync 3s", "ask n1 set max-voters=5", "advance 10s", "sync 1ms"],
        ]
    )
    func stall(commands: [String]) throws {
        let stage = Stage()
        stage.run("cluster n1 n2 n3", "ask n1 set lease=60s heartbeat=12s", "advance 30s")
        for command in commands { stage.run(command) }
        stage.run("ask n1 set lease=2s heartbeat=200ms", "advance 20s")
        #expect(stage.tells("is too short for what was measured"))
        stage.run("ask n1 set lease=2s heartbeat=200ms", "advance 30s")
        #expect(try settings(stage).lease == .milliseconds(2000) && stage.newest?.epoch == 1)
    }

    @Test("a lease that was granted runs to its end, although a shorter one is set", .long)
    func shortened() throws {
        let stage = Stage()
        stage.run("cluster n1 n2 n3", "ask n1 set lease=60s", "advance 1s")
        stage.run("ask n1 set lease=500ms", "advance 1s", "partition n1 | n2 n3", "advance 45s")
        #expect(try settings(stage).lease == .milliseconds(500) && stage.leader == "n1")
        stage.run("advance 13s")
        #expect(stage.leader == nil)
        stage.run("advance 2s")
        #expect(stage.leader == "n2")
    }

    @Test("a lease that is too short grows to the longest one, and then causes no more decrees")
    func longest() throws {
        var maintenance = Maintenance()
        let needed = TimeSpan.seconds(90)
        let now = Instant.zero + .seconds(20)
        let first = maintenance.adapt(Settings(), needed: needed, afterBurst: false, at: now)
        let longer = try #require(first)
        #expect(longer.lease == .seconds(60))
        let second = maintenance.adapt(longer, needed: needed, afterBurst: false, at: now)
        #expect(second == nil)
    }

    @Test("a lease that an operator sets replaces a longer one that is in force")
    func setAnew() {
        var settings = Settings()
        settings.configuredLeaseMilliseconds = 100
        var change: SettingsChange = [:]
        change[.heartbeat] = 50
        #expect(settings.changed(by: change).configuredLeaseMilliseconds == 100)
        change[.lease] = 300
        #expect(settings.changed(by: change).configuredLeaseMilliseconds == nil)
        #expect(settings.changed(by: change).lease == .milliseconds(300))
    }
}
