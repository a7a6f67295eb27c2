// SPDX-License-Identifier: Apache-2.0

import Control
import ElectClient
import FoundationEssentials
import Glibc
import LongTests
import Testing

extension ProcessTests {
    /// A copied disk, or an older image of a disk, is detected, and its host no longer votes (R23,
    /// copies and old images).
    @Suite("copies and older images", .serialized)
    struct Copies {
        @Test(
            "a copied disk is detected once both copies are heard: both end, and the host returns",
            .slow
        )
        func copiedDisk_slow() throws {
            // The leader must stay although a daemon stalls, which is worth the long wait below.
            let cluster = try Cluster(["n1", "n2", "n3", "n4"], founders: 3, lease: .long)
            let first = try cluster.startAll()
            let original = try #require(
                cluster.hosts.prefix(3).first { $0.name != first.leader }
            )
            let leader = try cluster[first.leader ?? ""]
            let copy = try cluster["n4"]
            // No decree may say that the host is down, even on a slow machine. The first of
            // the two copies that gets the decree would write it, and the other would then be
            // an older image.
            let asked = try leader.run("electctl", ["set", "down-after=10min"])
            #expect(asked.status == 0, "\(asked.text)")
            try original.wait("the setting") { $0.answer.decree == 2 }
            try original.crash()
            try FileManager.default.copyItem(atPath: original.state, toPath: copy.state)
            try original.start()
            _ = try original.waitForLeader()
            try copy.writeConfiguration(name: original.name)
            // The copy ends at its first greeting, and only the host that it has met knows of it.
            // That must be the leader, because followers have no reason to talk to each other.
            let bystander = cluster.hosts.first { ![leader.name, original.name].contains($0.name) }
            bystander?.program?.send(SIGSTOP)
            try copy.start()
            #expect(try copy.program?.waitForEnd() == 1)
            bystander?.program?.send(SIGCONT)
            #expect(try original.program?.waitForEnd() == 1)
            // Any of the other hosts may have told them, so look at what they log themselves.
            let logs = try [original, copy].compactMap { try $0.program?.everything() }
            let sentence = "two copies of \(original.name) are running"
            #expect(logs.contains { $0.contains(sentence) }, "\(logs)")
            #expect(try leader.leader().epoch == first.epoch)
            // The other hosts count neither until one has been silent for two leases.
            usleep(Cluster.Lease.long.microseconds * 5 / 2)
            // The service manager starts the original again. The copy has a new identity by then.
            try original.start()
            #expect(try original.waitForLeader().leader == leader.name)
        }

        @Test(
            "a copy of the leader's disk is detected: both give up, and another host leads",
            .slow
        )
        func copiedLeader_slow() throws {
            let cluster = try Cluster(["n1", "n2", "n3", "n4"], founders: 3, lease: .expiring)
            let first = try cluster.startAll()
            let original = try cluster[first.leader ?? ""]
            let copy = try cluster["n4"]
            let others = cluster.hosts.prefix(3).filter { $0.name != original.name }
            // Copy the files while the host leads. Nothing changes now, so nothing is written, and
            // the copy is complete.
            try FileManager.default.copyItem(atPath: original.state, toPath: copy.state)
            try copy.writeConfiguration(name: original.name)
            try copy.start()
            // The copy has written its record at its start, so the original is now an older image.
            #expect(try original.program?.waitForEnd() == 1)
            let text = try original.program?.everything() ?? ""
            #expect(text.contains("this host runs on an older image of its disk: "), "\(text)")
            #expect(try copy.program?.waitForEnd() == 1)
            for host in others {
                let next = try host.waitForLeader(after: first.epoch)
                #expect(others.contains { $0.name == next.leader }, "\(next)")
            }
        }

        @Test("an older image of a disk is detected by the others, renamed, and votes no longer")
        func olderImage() throws {
            let cluster = try Cluster()
            let first = try cluster.startAll()
            let host = try #require(cluster.hosts.first { $0.name != first.leader })
            let leader = try cluster[first.leader ?? ""]
            try host.crash()
            let image = "\(cluster.directory)/image"
            try FileManager.default.copyItem(atPath: host.state, toPath: image)
            try host.start()
            _ = try host.waitForLeader()
            for drift in [900, 901, 902] {
                let done = try host.run("electctl", ["set", "drift=\(drift)"])
                #expect(done.status == 0, "\(done.text)")
            }
            try host.crash()
            // A follower learns of the last write from a heartbeat, and reports the image only if
            // that heartbeat has arrived before the next handshake.
            let renewed = try leader.pageFields().validUntil + 300_000_000
            try eventually("the follower has answered further heartbeats") {
                try leader.pageFields().validUntil > renewed ? true : nil
            }
            try FileManager.default.removeItem(atPath: host.state)
            try FileManager.default.moveItem(atPath: image, toPath: host.state)
            try host.start()
            #expect(try host.program?.waitForEnd() == 1)
            let text = try host.program?.everything() ?? ""
            #expect(text.contains("this host runs on an older image of its disk: "), "\(text)")
            #expect(text.contains("its files now end in .lost.1"), "\(text)")
            let other = try #require(
                cluster.hosts.first { text.contains("its disk: \($0.name) knows of write ") }
            )
            let sentence = "\(host.name) runs on an older image of its disk: this host knows of its"
            #expect(try other.program?.says(sentence) == true, "both hosts report it")
            #expect(try leader.leader().epoch == first.epoch)
        }
    }
}
