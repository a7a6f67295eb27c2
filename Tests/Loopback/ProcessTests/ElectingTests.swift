// SPDX-License-Identifier: Apache-2.0

import Control
import ElectClient
import ForkIsolation
import Glibc
import Linux
import Testing

/// The Swift client with real daemons, and a failover, so that `swift test` and the sanitizers run
/// the programs too. All other tests of the programs are the Python cases beside this directory.
///
/// This suite contains all suites with processes, so that one process runs them in turn.
@Suite(
    "electd, as processes on one machine",
    .startsProcesses,
    .serialized,
    FailureLogs(),
    FailureLogs.noticingIssues
)
struct ProcessTests {}

extension ProcessTests {
    @Suite("elections", .serialized)
    struct Electing {
        @Test("when the leader is killed, another host leads after its lease, with a higher epoch")
        func kill() throws {
            let cluster = try Cluster(lease: .expiring)
            let old = try cluster.startAll()
            let killed = try cluster[old.leader ?? ""]
            try killed.crash()
            // The kernel now answers "port unreachable", but the others must wait for the lease.
            let other = try #require(cluster.hosts.first { $0 !== killed })
            _ = try other.waitForLeader(after: old.epoch)
            #expect(try BootClock.now() >= Int64(clamping: killed.pageFields().validUntil))
            let new = try cluster.agreed(after: old.epoch)
            #expect(new.leader != old.leader)
            #expect(new.epoch > old.epoch)

            // The killed host comes back as a follower, although its disk has it as the leader.
            try killed.start()
            let answer = try killed.waitForLeader(after: old.epoch)
            #expect(answer.role == .follower)
            #expect(answer.epoch >= new.epoch)
        }

        @Test("a leader that was stopped beyond its lease first says unsure")
        func stopAndContinue() throws {
            let cluster = try Cluster(lease: .expiring)
            let old = try cluster.startAll()
            let stopped = try cluster[old.leader ?? ""]
            var watch = try Watch(socket: stopped.socket)
            guard case .snapshot(let before) = try watch.next() else {
                throw Failure("the first notice is not a snapshot")
            }
            #expect(before.answer.role == .leader)
            var page = try LeasePageReader(path: stopped.page)
            let lease = page.lease()
            #expect(lease?.epoch == old.epoch)

            stopped.program?.send(SIGSTOP)
            let others = cluster.hosts.filter { $0.name != stopped.name }
            for host in others {
                #expect(try host.waitForLeader(after: old.epoch).leader != old.leader)
            }
            // No process withdraws the page while its writer is stopped, but the lease
            // in it expires.
            let leads = page.leads()
            #expect(!leads)
            #expect(try stopped.pageFields().answer == .leader)

            stopped.program?.send(SIGCONT)
            var said: [Role] = []
            while !said.contains(.follower) {
                guard case .event(let event) = try watch.next(timeout: .seconds(20)) else {
                    throw Failure("the stream of \(stopped.name) broke: \(said)")
                }
                said.append(event.status.answer.role)
                if event.status.answer.role == .leader {
                    #expect(event.status.answer.epoch > old.epoch)
                }
            }
            #expect(said.first == .unsure)
        }
    }
}
