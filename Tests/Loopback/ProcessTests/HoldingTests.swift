// SPDX-License-Identifier: Apache-2.0

import Control
import ElectClient
import Glibc
import Linux
import Testing

extension ProcessTests {
    /// A hand-over waits for the programs that act as the leader.
    @Suite("holding leadership", .serialized)
    struct Holding {
        private let patience = Duration.milliseconds(Program.patience)

        /// Checks the first reply to a hold on the leader.
        private func held(_ hold: inout Hold, epoch: UInt64) throws {
            guard case .held(let reply) = try hold.next(timeout: patience) else {
                throw Failure("the hold is not granted")
            }
            #expect(reply.epoch == epoch)
            #expect(reply.validUntil > UInt64(BootClock.now()))
        }

        /// Checks the reply that asks to let go. The lease is renewed until the program has let go.
        private func askedToLetGo(_ hold: inout Hold, _ host: Host, epoch: UInt64) throws {
            guard case .letGo(let reply) = try hold.next(timeout: patience) else {
                throw Failure("the program is not asked to let go")
            }
            #expect(reply.epoch == epoch)
            #expect(try #require(reply.letGoBy) > UInt64(BootClock.now()))
            // A hand-over that did not wait would end the renewals within a few heartbeats.
            let renewed = try host.pageFields().validUntil + 300_000_000
            let page = try eventually("the lease is renewed") {
                let page = try host.pageFields()
                return page.validUntil > renewed ? page : nil
            }
            #expect(page.answer == .leader && page.epoch == epoch)
            #expect(page.validUntil > UInt64(BootClock.now()))
        }

        @Test("leadership comes to the host whose program states that it is ready")
        func ready() throws {
            let cluster = try Cluster(election: "[Ready]\nProgram=app")
            let first = try cluster.startAll()
            let host = try #require(cluster.hosts.last { $0.name != first.leader })
            var electd = try Electd(socket: host.socket)
            let counts = [try electd.setReady("other"), try electd.setReady("app")]
            #expect(counts == [false, true])
            try host.wait("it leads") { $0.answer.role == .leader }
            try electd.setReady("app", false, reason: "no disk", for: .seconds(60))
            try host.wait("it says why") { $0.unreadyReasons == ["Program=app: no disk"] }
        }

        @Test(
            "a hand-over waits until the program has let go",
            arguments: [
                ["transfer", "--wait"], ["drain", "OLD"], ["remove", "OLD", "--force", "--yes"],
                ["set", "OLD", "priority=0"],
            ]
        )
        func waits(words: [String]) throws {
            let cluster = try Cluster()
            let old = try cluster.startAll()
            let host = try cluster[old.leader ?? ""]
            let other = try #require(cluster.hosts.first { $0.name != host.name })
            var hold = try Hold(socket: host.socket)
            try held(&hold, epoch: old.epoch)
            let words = words.map { $0 == "OLD" ? host.name : $0 }
            let operatorAtWork = try Program(
                "electctl",
                words,
                environment: ["ELECTD_SOCKET=\(other.socket)"]
            )
            try askedToLetGo(&hold, host, epoch: old.epoch)
            #expect(operatorAtWork.isRunning)
            hold.letGo()
            #expect(try operatorAtWork.waitForEnd() == 0)
            #expect(try other.waitForLeader(after: old.epoch).leader != host.name)
        }

        @Test(
            "a hold is lost before its lease ends if electd hangs or is dead",
            arguments: [SIGSTOP, SIGKILL]
        )
        func expires(signal: Int32) throws {
            let cluster = try Cluster(["n1"], election: "Lease=3s")
            let old = try cluster.startAll()
            let host = cluster.hosts[0]
            var unread = try Hold(socket: host.socket)
            var hold = try Hold(socket: host.socket)
            try held(&hold, epoch: old.epoch)
            #expect(try hold.next(timeout: .seconds(3)) == nil, "renewals count")
            host.program?.send(signal)
            if signal == SIGKILL {
                try host.crash()
                #expect(try hold.next(timeout: patience) == .gap)
            }
            guard case .lost(let reply)? = try hold.next(timeout: patience) else {
                throw Failure("the hold outlives its lease")
            }
            #expect(reply.epoch == old.epoch)
            let now = UInt64(BootClock.now())
            let page = try host.pageFields()
            let third = (page.validUntil - page.writtenAt) / 3
            #expect((page.validUntil - third..<page.validUntil).contains(now))
            #expect(try unread.next(timeout: .milliseconds(50)) == nil, "its `held` is outdated")
            if signal == SIGKILL {
                try host.start()
            } else {
                host.program?.send(SIGCONT)
            }
            try held(&hold, epoch: try host.waitForLeader(.thisHost).epoch)
        }

        @Test("a stop also waits, and the next leader has its lease when the daemon has ended")
        func stop() throws {
            let cluster = try Cluster()
            let old = try cluster.startAll()
            let host = try cluster[old.leader ?? ""]
            var hold = try Hold(socket: host.socket)
            try held(&hold, epoch: old.epoch)
            host.program?.send(SIGTERM)
            try askedToLetGo(&hold, host, epoch: old.epoch)
            #expect(host.program?.isRunning == true)
            hold.letGo()
            #expect(try host.program?.waitForEnd() == 0)
            try cluster.agreed(after: old.epoch)
        }

        @Test(
            "a program that does not let go delays a hand-over by HoldLimit= at most"
        )
        func overdue() throws {
            let cluster = try Cluster()
            try cluster.prepare()
            for host in cluster.hosts {
                try host.writeConfiguration(more: "[Node]\nHoldLimit=300ms")
                try host.start()
            }
            let old = try cluster.agreed()
            let host = try cluster[old.leader ?? ""]
            var hold = try Hold(socket: host.socket)
            try held(&hold, epoch: old.epoch)
            let began = BootClock.now()
            #expect(try host.run("electctl", ["transfer"]).status == 0)
            #expect(BootClock.now() - began >= 300_000_000)
            guard case .letGo? = try hold.next(timeout: patience),
                case .lost(let reply)? = try hold.next(timeout: patience)
            else { throw Failure("the program does not learn that the hold is lost") }
            #expect(reply.epoch == old.epoch && reply.validUntil == 0)
            let said = "did not let go of leadership within 300ms"
            #expect(try host.program?.says(said) == true)
        }

        @Test(
            "a restart within the lease keeps the leadership, and a stop waits for the old holders",
            arguments: [false, true]
        )
        func restart(thenStopped: Bool) throws {
            let cluster = try Cluster(["n1"])
            let old = try cluster.startAll()
            let host = cluster.hosts[0]
            var hold = try Hold(socket: host.socket)
            try held(&hold, epoch: old.epoch)
            try host.crash()
            #expect(try hold.next(timeout: patience) == .gap)
            try host.start()
            if thenStopped { host.program?.send(SIGTERM) }
            try held(&hold, epoch: old.epoch)
            guard thenStopped else { return }
            try askedToLetGo(&hold, host, epoch: old.epoch)
            hold.letGo()
            #expect(try host.program?.waitForEnd() == 0)
        }
    }
}
