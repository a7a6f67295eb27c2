// SPDX-License-Identifier: Apache-2.0

import Control
import ElectClient
import FoundationEssentials
import Glibc
import LongTests
import Testing

extension ProcessTests {
    /// A majority of the voters is lost for good.
    @Suite("recovery", .serialized)
    struct Recovering {
        /// Starts three hosts and crashes two of them.
        private func loseMajority(_ cluster: Cluster) throws -> (
            survivor: Host, lost: [Host], old: LeaderReply
        ) {
            let old = try cluster.startAll()
            let survivor = try cluster["n1"]
            let lost = cluster.hosts.filter { $0.name != "n1" }
            for host in lost { try host.crash() }
            return (survivor, lost, old)
        }

        private func recover(_ host: Host, _ arguments: String...) throws -> (
            status: Int32, text: String
        ) {
            let ended = try host.run(
                "electctl",
                ["recover"] + arguments + ["--config", host.configuration]
            )
            return (ended.status, ended.text)
        }

        @Test("one survivor starts a new cluster, the others follow, and all settings are kept")
        func othersFollowSurvivor() throws {
            let cluster = try Cluster(lease: .expiring)
            let (survivor, lost, old) = try loseMajority(cluster)
            let before = try survivor.status()
            let locked = try recover(survivor, "--keep", "n1,n2", "--yes")
            #expect(
                locked.status == 5 && locked.text.contains("uses this directory"),
                "\(locked.text)"
            )
            try survivor.crash()
            try expectMistakesAreRefused(on: survivor)
            let (status, text) = try recover(survivor, "--keep", "n1,n2,n3", "--yes")
            #expect(status == 0, "\(text)")
            #expect(text.contains("'electctl join' on n2, n3"), "\(text)")
            try survivor.start()
            let new = try survivor.waitForLeader(after: old.epoch)
            #expect(new.role == .leader)
            #expect(new.epoch >= 1 << 32 && new.epoch < 1 << 53)
            let after = try survivor.status()
            #expect(after.clusterID != before.clusterID)
            #expect(after.cause == "recovered")

            try expectOtherCluster(on: lost[0], than: survivor)
            for host in lost {
                try follow(on: host, leaving: before.clusterID)
                try host.join(survivor)
            }
            try survivor.wait("three voters") { status in
                status.members.count { $0.role == .voter && $0.up } == 3
            }
            let agreed = try cluster.agreed()
            #expect(agreed.epoch == new.epoch)
        }

        private func expectMistakesAreRefused(on survivor: Host) throws {
            let stranger = try recover(survivor, "--keep", "n1,n9", "--yes")
            #expect(
                stranger
                    == (5, "electctl: there is no member n9; the members are n1, n2, n3\n")
            )
            let unasked = try recover(survivor, "--keep", "n1,n2,n3")
            #expect(unasked.status == 2, "\(unasked.text)")
            let both = try recover(survivor, "--keep", "n1", "--follow")
            #expect(
                both.status == 2 && both.text.contains("use --keep on one survivor"),
                "\(both.text)"
            )
        }

        /// A host that does not follow belongs to another cluster, and both sides report that.
        private func expectOtherCluster(on host: Host, than survivor: Host) throws {
            try host.start()
            let sentence = "belongs to another cluster"
            #expect(try host.program?.says(sentence) == true)
            #expect(try survivor.program?.says(sentence) == true)
            #expect(try host.program?.waitForEnd() == 77)
            // Without its tombstone, the host is like one that has not met the survivor.
            #expect(try host.run("/bin/rm", ["\(host.state)/tombstone"]).status == 0)
        }

        /// Runs `recover --follow`, which must first ask for a confirmation.
        private func follow(on host: Host, leaving clusterID: String) throws {
            let unasked = try recover(host, "--follow")
            #expect(
                unasked.status == 2 && unasked.text.contains("--follow needs a confirmation"),
                "\(unasked.text)"
            )
            let call = "electctl recover --follow --config \(host.configuration)"
            let terminal = "echo no | script -qec '\(Program.directory)/\(call)' /dev/null"
            let asked = try host.run("/bin/sh", ["-c", terminal])
            #expect(asked.status == 5, "\(asked.text)")
            let cost = "leaves cluster \(clusterID), of which it knows decree "
            #expect(asked.text.contains(cost), "\(asked.text)")
            let followed = try recover(host, "--follow", "--yes")
            #expect(followed.status == 0, "\(followed.text)")
            #expect(followed.text.contains("now end in .lost.1"), "\(followed.text)")
        }

        @Test(
            "two separate recoveries give two clusters with different names, and growing epochs",
            .slow
        )
        func twice_slow() throws {
            let cluster = try Cluster(lease: .short)
            _ = try cluster.startAll()
            for host in cluster.hosts { try host.crash() }
            var seen: [(epoch: UInt64, cluster: String)] = []
            for host in cluster.hosts.prefix(2) {
                #expect(try recover(host, "--keep", host.name, "--yes").status == 0)
                try host.start()
                let epoch = try host.waitForLeader(.thisHost).epoch
                seen.append((epoch, try host.status().clusterID))
            }
            #expect(seen[0].cluster != seen[1].cluster)
            #expect(seen[0].epoch < seen[1].epoch)
        }

        @Test("a frozen majority gives way to the former leader, and elects none of its own", .slow)
        func frozenMajority_slow() throws {
            let cluster = try Cluster(lease: .expiring)
            let old = try cluster.startAll()
            let survivor = try cluster[old.leader ?? ""]
            let frozen = cluster.hosts.filter { $0.name != survivor.name }
            for host in frozen { host.program?.send(SIGSTOP) }
            // R25 takes a host for frozen if it is ten seconds late.
            sleep(13)
            survivor.program?.send(SIGTERM)
            #expect(try survivor.program?.waitForEnd() == 0)
            #expect(try recover(survivor, "--keep", "n1,n2,n3", "--yes").status == 0)
            try survivor.start()
            let new = try survivor.waitForLeader(.thisHost)
            for host in frozen { host.program?.send(SIGCONT) }
            for host in frozen {
                #expect(try host.program?.waitForEnd() == 77)
                #expect(try host.pageFields().epoch <= old.epoch)
            }
            #expect(try survivor.waitForLeader(.thisHost).epoch == new.epoch)
        }

        @Test("inspect shows the state of each survivor, and which one is the newest")
        func inspect() throws {
            let cluster = try Cluster()
            let old = try cluster.startAll()
            let behind = try #require(cluster.hosts.first { $0.name != old.leader })
            try behind.crash()
            let leader = try cluster[old.leader ?? ""]
            #expect(try leader.run("electctl", ["set", "drift=900"]).status == 0)
            let others = cluster.hosts.filter { $0.name != behind.name }
            for host in others { try host.crash() }
            let states = cluster.hosts.map(\.state)
            let shown = try behind.run("electctl", ["recover", "inspect"] + states)
            #expect(shown.status == 0, "\(shown.text)")
            let lines = shown.text.split(separator: "\n").map(String.init)
            try #require(lines.count == 5, "\(shown.text)")
            #expect(lines[0].hasPrefix("DIRECTORY "))
            #expect(lines[1...3].allSatisfy { $0.hasSuffix("n1 n2 n3") }, "\(shown.text)")
            #expect(!lines[4].contains(behind.name), "\(lines[4])")
            #expect(lines[4].contains("if no majority of the voters can be started again."))
            #expect(lines[4].contains("split brain"))
            let nothing = try behind.run("electctl", ["recover", "inspect", cluster.directory])
            #expect(nothing.status == 5)
            #expect(nothing.text.contains("there is no state of electd in it"), "\(nothing.text)")
            let mixed = [cluster.directory] + states
            let some = try behind.run("electctl", ["recover", "inspect"] + mixed)
            #expect(some.status == 5)
            #expect(some.text.contains(lines[4]), "the others are shown: \(some.text)")
            #expect(some.text.contains("there is no state of electd in it"), "\(some.text)")
        }
    }
}
