// SPDX-License-Identifier: Apache-2.0

import Control
import ElectClient
import ForkIsolation
import Glibc
import Linux
import Testing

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
        @Test("three hosts prepared with the same list elect a leader with epoch 1")
        func three() throws {
            let cluster = try Cluster()
            let leader = try cluster.startAll()
            #expect(leader.epoch == 1)
            let statuses = try cluster.hosts.map { try $0.status() }
            for status in statuses {
                #expect(status.cluster == "test")
                #expect(status.clusterID == statuses[0].clusterID)
                #expect(status.members.map(\.name) == ["n1", "n2", "n3"])
                #expect(status.quorum.needed == 2)
                #expect(status.members.filter(\.leader).map(\.name) == [leader.leader])
            }
            #expect(statuses.count { $0.answer.role == .leader } == 1)
        }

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

        @Test("a program that asked while the leader was stopped does not hear that it leads")
        func askedWhileStopped() throws {
            let cluster = try Cluster(lease: .expiring)
            let old = try cluster.startAll()
            let stopped = try cluster[old.leader ?? ""]
            let early = try Caller(stopped.socket)
            early.send(Call(.getLeader).bytes())
            #expect(early.readReply().contains("\"role\":\"leader\""))

            stopped.program?.send(SIGSTOP)
            // The call waits in the socket, and the lease expires meanwhile.
            early.send(Call(.getLeader).bytes())
            let late = try Caller(stopped.socket)
            late.send(Call(.getLeader).bytes())
            for host in cluster.hosts where host.name != stopped.name {
                #expect(try host.waitForLeader(after: old.epoch).leader != old.leader)
            }

            stopped.program?.send(SIGCONT)
            // Datagrams go before calls, so a busy host may already follow the new leader.
            for reply in [early.readReply(), late.readReply()] {
                #expect(
                    reply.contains(#""role":"unsure""#) || reply.contains(#""role":"follower""#)
                )
                #expect(!reply.contains(#""leader":"\#(stopped.name)""#))
            }
        }

        @Test("a leader that gets SIGTERM hands over at once, and exits with 0")
        func handOver() throws {
            let cluster = try Cluster()
            let old = try cluster.startAll()
            let leaving = try cluster[old.leader ?? ""]
            leaving.program?.send(SIGTERM)
            #expect(try leaving.program?.waitForEnd() == 0)
            // The lease of ten seconds cannot have expired yet.
            let new = try cluster.agreed(after: old.epoch)
            #expect(new.leader != old.leader)
            #expect(try leaving.pageFields().answer == .closed)
            let fields = try leaving.pageFields()
            #expect(fields.validUntil == 0)
        }

        @Test("leadership is transferred to the requested host")
        func transfer() throws {
            let cluster = try Cluster()
            let old = try cluster.startAll()
            let next = try #require(cluster.hosts.last { $0.name != old.leader })
            let asked = try #require(cluster.hosts.first { $0.name != old.leader })
            let done = try asked.run("electctl", ["transfer", "--to", next.name])
            #expect(done.status == 0, "\(done.text)")
            // The host that got the command does not lead, but it replies with the result.
            #expect(done.text.contains(next.name), "\(done.text)")
            #expect(done.text.contains("epoch \(old.epoch + 1)"), "\(done.text)")
            let new = try cluster.agreed(after: old.epoch)
            #expect(new.leader == next.name)
        }
    }
}
