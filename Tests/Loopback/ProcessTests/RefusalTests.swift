// SPDX-License-Identifier: Apache-2.0

import Control
import ElectClient
import FoundationEssentials
import Glibc
import Linux
import Testing

extension ProcessTests {
    /// A daemon that cannot start or continue says why, and loses nothing.
    @Suite("refusals", .serialized)
    struct Refusing {
        @Test("a second daemon on one state directory exits with 1 and names the first")
        func secondDaemon() throws {
            let cluster = try Cluster(["n1"])
            let first = try cluster.startAll()
            let host = cluster.hosts[0]
            let second = try host.startInVain(["--runtime-dir", "\(cluster.directory)/second"])
            #expect(second.status == 1)
            #expect(second.text.contains("uses this directory; stop it"), "\(second.text)")
            #expect(try host.leader().epoch == first.epoch)
        }

        @Test("a second daemon on one runtime directory exits with 1 and leaves the page unchanged")
        func secondRuntime() throws {
            let cluster = try Cluster(["n1"])
            let first = try cluster.startAll()
            let host = cluster.hosts[0]
            let second = try host.startInVain(["--state-dir", "\(cluster.directory)/second"])
            #expect(second.status == 1)
            #expect(second.text.contains("another process answers on this socket"))
            #expect(try host.pageFields().answer == .leader)
            #expect(try host.leader().epoch == first.epoch)
        }

        @Test("an address of a missing interface exits with 1, and is not ignored")
        func noInterface() throws {
            let cluster = try Cluster(["n1"])
            try cluster.prepare()
            let host = cluster.hosts[0]
            try host.writeConfiguration(more: "[Node]\nListen=[fe80::1%no0]:7377")
            let ended = try host.startInVain()
            #expect(ended.status == 1)
            let sentence =
                "bind [fe80::1%no0]:7377: No such device; this host has no such interface"
            #expect(ended.text.contains(sentence), "\(ended.text)")
        }

        @Test("a Name= that differs from the state directory's exits with 78")
        func otherName() throws {
            let cluster = try Cluster(["n1"])
            try cluster.prepare()
            let host = cluster.hosts[0]
            try host.writeConfiguration(name: "n2")
            let ended = try host.startInVain()
            #expect(ended.status == 78)
            #expect(ended.text.contains("is the state of n1, and Name= in [Node] says n2"))
        }

        @Test("mistakes in the configuration exit with 78, each with file and line")
        func configuration() throws {
            let cluster = try Cluster(["n1"])
            try cluster.prepare()
            let host = cluster.hosts[0]
            try host.writeConfiguration(more: "[Node]\nPrioritiy=0\n[Election]\nLease=1ms")
            for arguments in [[], ["--check-config"]] {
                let ended = try host.startInVain(arguments)
                #expect(ended.status == 78)
                #expect(ended.text.contains("\(host.configuration):15: "), "\(ended.text)")
                #expect(ended.text.contains("\(host.configuration):17: "), "\(ended.text)")
            }
            try host.writeConfiguration()
            #expect(try host.startInVain(["--check-config"]).status == 0)
        }

        @Test("a wrong command line exits with 2")
        func usage() throws {
            let cluster = try Cluster(["n1"])
            #expect(try cluster.hosts[0].startInVain(["--no-such-option"]).status == 2)
        }

        @Test("a daemon without standard streams writes no message into its files")
        func noStreams() throws {
            let cluster = try Cluster(["n1"])
            try cluster.prepare()
            let host = cluster.hosts[0]
            let electd = "exec \(Program.directory)/electd --config \(host.configuration)"
            host.program = try Program("/bin/sh", ["-c", "\(electd) <&- >&- 2>&-"])
            _ = try host.waitForLeader()
            let pid = try #require(host.program?.pid)
            for stream in 0...2 {
                let file = "/proc/\(pid)/fd/\(stream)"
                let held = try FileManager.default.destinationOfSymbolicLink(atPath: file)
                #expect(held == "/dev/null")
            }
            let key = "\(host.directory)/another.key"
            let generate = "\(Program.directory)/electctl key generate \(key)"
            // The command cannot write its output, and fails like any program.
            #expect(try host.run("/bin/sh", ["-c", "\(generate) <&- >&- 2>&-"]).status == 1)
            let made = try Data(contentsOf: URL(filePath: key))
            #expect(made.count == 45, "the key and a newline")
        }

        @Test("SIGHUP does not apply an invalid configuration")
        func reload() throws {
            let cluster = try Cluster(["n1"])
            let before = try cluster.startAll()
            let host = cluster.hosts[0]
            try host.writeConfiguration(more: "[Node]\nPrioritiy=0")
            host.program?.send(SIGHUP)
            #expect(try host.program?.says("\(host.configuration):15: ") == true)
            #expect(try host.program?.says("the old one stays in force") == true)
            try host.writeConfiguration(more: "[Node]\nName=n9")
            host.program?.send(SIGHUP)
            #expect(try host.program?.says("and this host is n1: put that name back") == true)
            // The name is again that of the start, so only the new change is reported.
            try host.writeConfiguration(more: "[Paths]\nState=/x")
            host.program?.send(SIGHUP)
            #expect(
                try host.program?.says("restart electd to apply the change of Paths.State") == true
            )
            #expect(try host.leader().epoch == before.epoch)
        }

        @Test("a read-only state directory exits with 1 before anything is sent")
        func unwritable() throws {
            let cluster = try Cluster(["n1"])
            try cluster.prepare()
            let host = cluster.hosts[0]
            // The first write of a start is larger than this limit for files.
            let script = """
                trap '' XFSZ; ulimit -f 1; exec \(Program.directory)/electd --config \
                \(host.configuration)
                """
            let ended = try host.run("/bin/sh", ["-c", script])
            #expect(ended.status == 1)
            #expect(ended.text.contains("write \(host.state)/record: "), "\(ended.text)")
            #expect(!ended.text.contains("started:"))
            // Nothing was lost.
            try host.start()
            #expect(try host.waitForLeader().epoch == 1)
        }

        @Test(
            "after a failed write the daemon withdraws and exits with 1, and another host leads"
        )
        func failingWrite() throws {
            let cluster = try Cluster()
            try cluster.prepare()
            for host in cluster.hosts { try host.start(after: "trap '' XFSZ") }
            let old = try cluster.agreed()
            let full = try cluster[old.leader ?? ""]
            let pid = full.program.map { "\($0.pid)" } ?? ""
            #expect(try full.run("/usr/bin/prlimit", ["--pid", pid, "--fsize=0"]).status == 0)
            // The next decree has to be written.
            let next = try #require(cluster.hosts.first { $0.name != old.leader })
            _ = try next.run("electctl", ["transfer", "--to", next.name])
            #expect(try full.program?.waitForEnd() == 1)
            let text = try full.program?.everything() ?? ""
            #expect(text.contains("cannot write the record"), "\(text)")
            #expect(text.contains("this host no longer votes"), "\(text)")
            #expect(try full.pageFields().answer != .leader)
            let new = try cluster.agreed(after: old.epoch)
            #expect(new.leader != full.name)
        }

        @Test("random datagrams are counted and not answered")
        func garbage() throws {
            let cluster = try Cluster(["n1"])
            let before = try cluster.startAll()
            let host = cluster.hosts[0]
            let port = try #require(host.listen.split(separator: ":").last.flatMap { UInt16($0) })
            let address = SocketAddress(ipv4: (127, 0, 0, 1), port: port)
            var socket = try UDPSocket(bind: SocketAddress(ipv4: (127, 0, 0, 1), port: 0))
            for length in [1, 2, 3, 17, 100, 300, 1200, 1400, 9000] {
                for turn in 0..<20 {
                    var bytes = (1...length).map { UInt8(truncatingIfNeeded: $0 * $0 + 37 * turn) }
                    // Some have a valid version and kind.
                    if length > 2, turn < 12 {
                        bytes[0] = 1
                        bytes[1] = UInt8(turn / 2)
                    }
                    _ = socket.send(bytes, to: address)
                    // When the daemon answers this later call, it has read the datagram. Without
                    // the call, a slow daemon would lose datagrams to a full receive buffer.
                    #expect(try host.leader().epoch == before.epoch)
                }
            }
            var buffer = [UInt8](repeating: 0, count: 2048)
            let answer = try socket.receive(into: &buffer)
            #expect(answer == nil)
            #expect(try host.leader().role == .leader)
            host.program?.send(SIGTERM)
            #expect(try host.program?.waitForEnd() == 0)
            let text = try host.program?.everything() ?? ""
            let counts = try #require(text.split(separator: "dropped in this run: ").last)
            let total = counts.prefix { $0 != "\n" }.split(separator: " ")
                .compactMap { Int($0.split(separator: "=").last ?? "") }.reduce(0, +)
            #expect(total == 180, "\(counts)")
        }
    }
}
