// SPDX-License-Identifier: Apache-2.0

import Control
import ElectClient
import FakeElectd
import FoundationEssentials
import Glibc
import Testing

extension ProcessTests {
    /// `electctl doctor` in a real cluster, with and without faults.
    @Suite("the doctor", .serialized)
    struct Doctor {
        private func doctor(_ host: Host) throws -> (Int32, String) {
            let done = try host.run("electctl", ["doctor", "--config", host.configuration])
            return (done.status, done.text)
        }

        @Test("all round trips of three hosts are measured, and no fault is found")
        func healthy() throws {
            // The doctor reports a daemon that was ever late by more than a heartbeat.
            let cluster = try Cluster(election: "Heartbeat=3s")
            _ = try cluster.startAll()
            for host in cluster.hosts {
                let (status, text) = try doctor(host)
                #expect(
                    text.contains("network        6 network paths, with round trips of "),
                    "\(text)"
                )
                #expect(text.contains(" ppm of 2 other hosts, ±"), "\(text)")
                #expect(text.contains("\nno fault, "), "\(text)")
                #expect(status == 0, "\(text)")
            }
            var electd = try Electd(socket: cluster.hosts[1].socket)
            let hosts = try electd.measure().hosts
            #expect(hosts.map(\.name) == ["n1", "n2", "n3"])
            #expect(hosts.allSatisfy { $0.answered && $0.release == Release.version })
            #expect(
                hosts.map { $0.ways.map(\.to).sorted() } == [
                    ["n2", "n3"], ["n1", "n3"], ["n1", "n2"],
                ]
            )
        }

        @Test(
            "without a daemon the doctor checks state, socket and disk, and exits with 69"
        )
        func down() throws {
            let cluster = try Cluster(["n1"])
            _ = try cluster.startAll()
            let host = cluster.hosts[0]
            try host.crash()
            let (status, text) = try doctor(host)
            #expect(status == 69, "\(text)")
            #expect(text.contains("daemon         stopped; the state of n1"), "\(text)")
            #expect(text.contains("disk syncs "), "\(text)")
            #expect(text.hasSuffix("1 fault, no remark\n"), "\(text)")
            try host.start()
            #expect(try host.waitForLeader().leader == "n1", "the doctor did no harm")
        }

        @Test(
            "a daemon that hangs, or has another socket, is found by its lock",
            arguments: [true, false]
        )
        func silent(hangs: Bool) throws {
            let cluster = try Cluster(["n1"])
            _ = try cluster.startAll()
            let host = cluster.hosts[0]
            if hangs { host.program?.send(SIGSTOP) }
            defer { host.program?.send(SIGCONT) }
            let socket = "\(host.runtime)/\(hangs ? "electd.sock" : "other")"
            let doctor = try host.run(
                "electctl",
                ["doctor", "--config", host.configuration, "--socket", socket]
            )
            #expect(doctor.status == 69, "\(doctor.text)")
            let process = try #require(host.program?.pid)
            #expect(
                doctor.text.contains("fault: process \(process) uses \(host.state)"),
                "\(doctor.text)"
            )
        }
    }
}
