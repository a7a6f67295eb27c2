// SPDX-License-Identifier: Apache-2.0

import Control
import ElectClient
import FoundationEssentials
import Glibc
import Linux
import LongTests
import Testing

extension ProcessTests {
    /// An upgrade or a crash of the daemon causes no failover: with the default settings the leader
    /// is back before its lease expires.
    @Suite("restarts", .serialized)
    struct Restarting {
        @Test("after both SIGUSR1 and SIGTERM, in any order, the daemon closes its page and exits")
        func stopsAfterAll() throws {
            for order in [[SIGUSR1, SIGTERM], [SIGTERM, SIGUSR1]] {
                let cluster = try Cluster()
                try cluster.prepare()
                let host = cluster.hosts[0]
                // The host has no peers, so it would exit after the first signal. SIGSTOP keeps it
                // from that until both signals have arrived.
                try host.start()
                host.program?.send(SIGSTOP)
                for signal in order { host.program?.send(signal) }
                host.program?.send(SIGCONT)
                #expect(try host.program?.waitForEnd() == 0)
                #expect(try host.pageFields().answer == .closed)
            }
        }

        @Test(
            "a leader that restarts within its lease keeps leader and epoch",
            arguments: [
                SIGUSR1, SIGKILL,
            ]
        )
        func withinTheLease(signal: Int32) throws {
            let cluster = try Cluster()
            let old = try cluster.startAll()
            let leader = try cluster[old.leader ?? ""]
            let others = cluster.hosts.filter { $0.name != leader.name }
            let watches = try others.map { try Watching(socket: $0.socket) }
            var page = try LeasePageReader(path: leader.page)

            leader.program?.send(signal)
            let end = try leader.program?.waitForEnd()
            #expect(end == (signal == SIGKILL ? 128 + SIGKILL : 0))
            #expect(try leader.pageFields().answer == .leader, "the page stays unchanged")
            try leader.start()
            let back = try leader.waitForLeader(.thisHost)
            #expect(back.epoch == old.epoch)
            let lease = page.lease()
            #expect(lease?.epoch == old.epoch)

            // The events of the restart come before the event of the next decree.
            let next = try #require(others.first)
            #expect(try next.run("electctl", ["transfer", "--to", next.name]).status == 0)
            for watch in watches {
                let epochs = try watch.epochs(until: old.epoch + 1)
                #expect(epochs.allSatisfy { $0 == old.epoch }, "\(epochs)")
            }
        }

        @Test("a restart may last longer than the lease")
        func withinTheGrace() throws {
            let cluster = try Cluster(lease: .expiring, election: "RestartGrace=60s")
            let old = try cluster.startAll()
            let leader = try cluster[old.leader ?? ""]
            let others = cluster.hosts.filter { $0.name != leader.name }

            leader.program?.send(SIGUSR1)
            #expect(try leader.program?.waitForEnd() == 0)
            let left = Int64(clamping: try leader.pageFields().validUntil) - BootClock.now()
            #expect(left > 30_000_000_000, "\(left) ns are left of the grace of 60 s")
            usleep(Cluster.Lease.expiring.microseconds * 3 / 2)
            for host in others { #expect(try host.leader().role == .follower) }
            try leader.start()
            #expect(try leader.waitForLeader(.thisHost).epoch == old.epoch)
            #expect(try cluster.agreed().epoch == old.epoch)
        }

        @Test("with RestartGrace=0 a leader keeps only the rest of its lease")
        func withoutGrace() throws {
            let cluster = try Cluster(lease: .expiring, election: "RestartGrace=0")
            let old = try cluster.startAll()
            let leader = try cluster[old.leader ?? ""]
            leader.program?.send(SIGUSR1)
            #expect(try leader.program?.waitForEnd() == 0)
            let left = Int64(clamping: try leader.pageFields().validUntil) - BootClock.now()
            #expect(left <= 2_000_000_000)
        }

        private static let orders = [
            ["n1", "n2", "n3"], ["n1", "n3", "n2"], ["n2", "n1", "n3"],
            ["n2", "n3", "n1"], ["n3", "n1", "n2"], ["n3", "n2", "n1"],
        ]

        @Test(
            "a cluster recovers after all hosts were killed and started in any order",
            .slow,
            arguments: orders
        )
        func everyOrder_slow(down: [String]) throws {
            let cluster = try Cluster(lease: .short)
            var last = try cluster.startAll()
            let id = try cluster.hosts[0].status().clusterID
            for up in Self.orders {
                for name in down { try cluster[name].crash() }
                last = try startAgain(cluster, in: up, after: last, id: id)
            }
        }

        @Test(
            "a cluster recovers after each leader was killed and all hosts were started in any order",
            .slow
        )
        func everyOrderOfLeaders_slow() throws {
            let cluster = try Cluster(lease: .short)
            var last = try cluster.startAll()
            let id = try cluster.hosts[0].status().clusterID
            for up in Self.orders {
                let first = try cluster[last.leader ?? ""]
                try first.crash()
                // In the next round the first host to start may lack this decree.
                let next = try eventually("another host leads") {
                    let next = try cluster.agreed(after: last.epoch)
                    return next.leader == first.name ? nil : next
                }
                let second = try cluster[next.leader ?? ""]
                try second.crash()
                let third = try #require(
                    cluster.hosts.first { $0 !== first && $0 !== second }
                )
                let alone = try third.wait("being alone") { $0.answer.role == .unsure }
                #expect(alone.answer.epoch >= next.epoch)
                try third.crash()
                last = try startAgain(cluster, in: up, after: next, id: id)
            }
        }

        /// Starts all hosts, waits until they agree, and checks that the cluster is the same and
        /// its epoch has not decreased.
        private func startAgain(
            _ cluster: Cluster,
            in order: [String],
            after last: LeaderReply,
            id: String?
        ) throws -> LeaderReply {
            for name in order { try cluster[name].start() }
            let now = try cluster.agreed()
            #expect(now.epoch >= last.epoch, "up \(order)")
            if now.leader != last.leader { #expect(now.epoch > last.epoch, "up \(order)") }
            for host in cluster.hosts { #expect(try host.status().clusterID == id) }
            return now
        }

        @Test("a cluster comes back after all hosts were stopped one after another")
        func stopAll() throws {
            let cluster = try Cluster(lease: .short)
            let before = try cluster.startAll()
            for host in cluster.hosts {
                host.program?.send(SIGTERM)
                #expect(try host.program?.waitForEnd() == 0)
            }
            for host in cluster.hosts { try host.start() }
            #expect(try cluster.agreed().epoch >= before.epoch)
        }

        @Test("a host that lost its disk comes back with a new identity and does not vote")
        func lostMemory() throws {
            let cluster = try Cluster()
            let before = try cluster.startAll()
            let wiped = try #require(cluster.hosts.first { $0.name != before.leader })
            try wiped.crash()
            try FileManager.default.removeItem(atPath: "\(wiped.state)/record")
            let program = try Program("electd", ["--config", wiped.configuration])
            wiped.program = program
            #expect(try program.says("has lost its memory"))
            #expect(try program.says("started: decree=0"))
            let aside = "\(wiped.state)/identity.lost.1"
            #expect(FileManager.default.fileExists(atPath: aside))
            let leader = try cluster[before.leader ?? ""].leader()
            #expect(leader.epoch == before.epoch)
        }
    }
}
