// SPDX-License-Identifier: Apache-2.0

import Election
import GoldenFile
import Paxos
import Testing

/// The signs of an old image or a copy, and harmless messages that look like them (R23).
@Suite("detection of old images and copies")
struct DetectionTests {
    private func heartbeat(table: [Heartbeat.TableEntry] = []) -> Heartbeat {
        Heartbeat(
            ballot: VoterFixture.promised,
            slot: 5,
            sentAt: .zero,
            lease: VoterFixture.lease,
            leaseLeft: .zero,
            table: table
        )
    }

    /// Passes a greeting of the asker to the host, over a session that began so many milliseconds
    /// after the host did.
    @discardableResult
    private func hear(_ body: Message.Body, begun: Int, _ fixture: inout VoterFixture) -> Effects {
        let session = LoneHost.start + .milliseconds(begun)
        fixture.host.hear(body, slot: 5, from: VoterFixture.asker, session: session)
        return fixture.host.transcript
    }

    @Test(
        "a later write in the leader's table shows a host that it runs on an old image",
        arguments: [(UInt64(7), false), (8, true)]
    )
    func table(told: UInt64, isOlder: Bool) {
        var fixture = VoterFixture(.voter)
        let entry = Heartbeat.TableEntry(writeNumber: told, isHeard: true)
        let heartbeat = heartbeat(table: [entry, entry, entry])
        let effects = fixture.receive(.heartbeat(heartbeat), slot: 5)
        let event = Event.olderImage(told: told, own: 7, by: VoterFixture.asker)
        #expect(effects.events.contains(event) == isOlder)
        #expect(effects.messages.isEmpty == isOlder, "and it no longer votes")
    }

    @Test("a greeting with an older write than was heard before shows an old image, once")
    func olderGreeting() {
        var fixture = VoterFixture(.voter)
        func greet(_ run: UInt64, _ number: UInt64, begun: Int) -> [Event] {
            fixture.host.stall(.milliseconds(10))
            let greeting = Message.Body.greeting(run: run, writeNumber: number)
            return hear(greeting, begun: begun, &fixture).events
        }
        #expect(greet(7, 9, begun: 9).isEmpty)
        #expect(greet(8, 9, begun: 19).isEmpty, "a restart")
        #expect(greet(9, 12, begun: 29).isEmpty, "a restart that has written")
        #expect(greet(8, 9, begun: 19).isEmpty, "a greeting of before")
        #expect(greet(10, 11, begun: 31).isEmpty, "write 12 was heard after it had begun")
        let event = Event.olderImageOf(VoterFixture.asker, told: 12, own: 11)
        #expect(greet(11, 11, begun: 59) == [event])
        #expect(greet(11, 11, begun: 69).isEmpty, "once a run")
    }

    @Test(
        "a replaced run that returns is a copy, unless its greeting was delayed",
        arguments: [true, false]
    )
    func back(isNew: Bool) {
        var fixture = VoterFixture(.voter)
        func greet(_ run: UInt64, begun: Int) -> [Event] {
            fixture.host.stall(.milliseconds(10))
            return hear(.greeting(run: run), begun: begun, &fixture).events
        }
        #expect(!greet(7, begun: 9).contains(.copied(VoterFixture.asker)))
        #expect(!greet(8, begun: 19).contains(.copied(VoterFixture.asker)), "a restart")
        #expect(greet(7, begun: isNew ? 29 : 8).contains(.copied(VoterFixture.asker)) == isNew)
    }

    @Test("two copies do not count as long as both send over their sessions (R23b)")
    func takingTurns() {
        var fixture = VoterFixture(.voter)
        func isGranted(_ body: Message.Body, begun: Int) -> Bool {
            fixture.host.stall(.milliseconds(100))
            return hear(body, begun: begun, &fixture).first(\.ack) != nil
        }
        for (run, begun) in [(UInt64(7), 90), (8, 190), (7, 290)] {
            _ = isGranted(.greeting(run: run), begun: begun)
        }
        for turn in 0..<30 {
            let mayStillBeListed = isGranted(
                .heartbeat(heartbeat()),
                begun: turn.isMultiple(of: 2) ? 190 : 290
            )
            #expect(!mayStillBeListed, "turn \(turn)")
        }
        // One of the two copies has ended.
        let counted = (0..<12).map { _ in isGranted(.heartbeat(heartbeat()), begun: 290) }
        #expect(counted.prefix(9).allSatisfy { !$0 })
        #expect(counted.last == true)
    }

    @Test("messages of a copied node do not count until it was silent for a second")
    func uncounted() {
        var fixture = VoterFixture(.voter)
        for (run, begun) in [(UInt64(7), 9), (8, 19), (7, 29)] {
            fixture.host.stall(.milliseconds(10))
            hear(.greeting(run: run), begun: begun, &fixture)
        }
        func isGranted() -> Bool {
            fixture.receive(.heartbeat(heartbeat()), slot: 5).first(\.ack) != nil
        }
        #expect(!isGranted())
        fixture.host.stall(.milliseconds(1001))
        #expect(isGranted())
    }
}
