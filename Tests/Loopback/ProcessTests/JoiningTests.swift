// SPDX-License-Identifier: Apache-2.0

import Control
import ElectClient
import FoundationEssentials
import Glibc
import LongTests
import Testing

extension ProcessTests {
    /// Hosts join, leave and return. A host that may not join gets the reason.
    @Suite("joining and leaving", .serialized)
    struct Joining {
        private func voters(_ status: Status) -> [String] {
            status.members.filter { $0.role == .voter }.map(\.name)
        }

        @Test("one process is the job from one voter to three to five, and back", .slow)
        func jobContinues_slow() throws {
            let cluster = try Cluster(["n1", "n2", "n3", "n4", "n5"], founders: 1)
            _ = try cluster.startAll()
            let n1 = try cluster["n1"]
            let job = try Program(
                "electctl",
                ["run", "--", "sh", "-c", "echo began >&2; exec sleep 600"],
                environment: ["ELECTD_SOCKET=\(n1.socket)"]
            )
            #expect(try job.says("began"))
            for (pair, wanted) in [(["n2", "n3"], 3), (["n4", "n5"], 5)] {
                for name in pair { try cluster[name].join(n1) }
                try n1.wait("\(wanted) voters") { voters($0).count == wanted }
            }
            // The oldest voters go first, so each majority needs hosts that the last one did not.
            for name in ["n2", "n3", "n4", "n5"] {
                let done = try n1.run("electctl", ["remove", name, "--force", "--yes"])
                #expect(done.status == 0, "\(done.text)")
                #expect(try cluster[name].program?.waitForEnd() == 77)
            }
            #expect(try voters(n1.status()) == ["n1"])
            try #require(job.isRunning)
            job.send(SIGTERM)
            #expect(try job.everything() == "began\n")
            #expect(try job.waitForEnd() == 128 + SIGTERM)
        }

        @Test(
            "a name that a running host uses is refused on both sides, and the cluster is not affected"
        )
        func nameInUse() throws {
            let cluster = try Cluster(["n1", "n2"], founders: 1)
            let first = try cluster.startAll()
            let n1 = try cluster["n1"]
            let other = try cluster["n2"]
            try other.join(n1, name: "n1")
            let sentence = "the name n1 was recently used by a host with another key; if the new"
            #expect(try n1.program?.says(sentence) == true)
            #expect(try other.program?.says(sentence) == true)
            #expect(try n1.leader().epoch == first.epoch)
            #expect(try n1.status().members.count == 1)
        }

        @Test("with approval only added hosts join, in their role")
        func approved() throws {
            let cluster = try Cluster(["n1", "n2"], founders: 1)
            _ = try cluster.startAll()
            let n1 = try cluster["n1"]
            let other = try cluster["n2"]
            #expect(try n1.run("electctl", ["set", "admission=approve"]).status == 0)
            try other.join(n1)
            let sentence = "n2 was not announced; run 'electctl add n2' on a member"
            #expect(try other.program?.says(sentence) == true)
            #expect(try n1.program?.says(sentence) == true)
            let add = ["add", "n2", "--role", "observer"]
            #expect(try n1.run("electctl", add).status == 0)
            let status = try n1.wait("n2") { $0.members.count == 2 }
            #expect(status.members[1].role == .observer)
            #expect(try other.waitForLeader().leader == "n1")
            #expect(try n1.run("electctl", ["remove", "n2"]).status == 0)
            #expect(try other.program?.waitForEnd() == 77, "an observer ends too")

            // It still has the cluster key, and returns as if nothing had happened.
            for name in ["n2", "n3"] {
                try FileManager.default.removeItem(atPath: other.state)
                try other.join(n1, name: name)
                let sentence = "\(name) was not announced; run 'electctl add \(name)' on a member"
                #expect(try other.program?.says(sentence) == true)
                try other.crash()
            }
            #expect(try n1.status().members.map(\.name) == ["n1"])
        }

        @Test("a host with a new address is found there, and a decree has the address")
        func moved() throws {
            let cluster = try Cluster(["n1", "n2", "n3", "n4"], founders: 3)
            let first = try cluster.startAll()
            let leader = try cluster[first.leader ?? ""]
            let moved = try #require(cluster.hosts.prefix(3).first { $0.name != first.leader })
            // The port of a host that never starts is free.
            let place = try cluster["n4"].listen
            try moved.crash()
            try moved.writeConfiguration(more: "[Node]\nListen=\nListen=\(place)")
            try moved.start()
            try leader.wait("the new address") { status in
                status.members.contains { $0.name == moved.name && $0.addresses.contains(place) }
            }
            #expect(try moved.waitForLeader().leader == leader.name)
            #expect(try leader.leader().epoch == first.epoch)
        }

        @Test(
            "hosts that all got new addresses while they were down find each other by Join=",
            .slow
        )
        func allMoved_slow() throws {
            let cluster = try Cluster(
                ["n1", "n2", "n3", "n4", "n5", "n6"],
                founders: 3,
                lease: .short
            )
            let first = try cluster.startAll()
            let hosts = cluster.hosts.prefix(3)
            // The ports of hosts that never start are free.
            let places = cluster.hosts.suffix(3).map(\.listen)
            for host in hosts { try host.crash() }
            for (host, place) in zip(hosts, places) {
                let listen = "[Node]\nListen=\nListen=\(place)"
                let join = "[Cluster]\nJoin=\(places.joined(separator: " "))"
                try host.writeConfiguration(more: "\(listen)\n\(join)")
                try host.start()
            }
            #expect(try cluster.agreed().epoch >= first.epoch)
            // The other addresses may follow seconds later, because such decrees are made rarely.
            try hosts[0].wait("a new address") { status in
                status.members.contains { $0.addresses.contains(where: places.contains) }
            }
        }
    }
}
