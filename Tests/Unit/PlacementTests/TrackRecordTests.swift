// SPDX-License-Identifier: Apache-2.0

import Election
import JobTypes
import Paxos
import Testing

@testable import Placement

@Suite("how the job has fared on earlier leaders") struct TrackRecordTests {
    private func record(after states: [(JobState.Kind, seconds: Int)], _ origin: JobMemory.Origin)
        -> TrackRecord
    {
        var hosts = ThreeHosts()
        hosts.observe(.failed)
        hosts.elect(\.b, by: .unreadyLeader)
        for (kind, seconds) in states { hosts.observe(kind, for: seconds) }
        hosts.elect(\.c, by: origin)
        return hosts.leader.memory.record
    }

    @Test("a host is proven if the job ran there, for a minute if the host then became unready")
    func proven() {
        func isProven(_ states: (JobState.Kind, Int)..., by origin: JobMemory.Origin = .failover)
            -> Bool
        {
            record(after: states, origin).provenHosts.map(\.name) == ["b"]
        }
        #expect(isProven((.running, 0), (.stopping, 0)))
        #expect(isProven((.failed, 0), (.running, 60)))
        #expect(!isProven((.failed, 0), (.running, 59)))
        #expect(!isProven((.starting, 60)))
        #expect(isProven((.running, 60), (.running, 0), (.stopping, 0), by: .unreadyLeader))
        #expect(!isProven((.running, 59), by: .unreadyLeader))
        #expect(!isProven((.running, 60), (.failed, 0), by: .unreadyLeader))
    }

    @Test("leaders count as failed until the job runs for three minutes, or moves otherwise")
    func failedLeaders() {
        #expect(record(after: [(.running, 179), (.failed, 0)], .unreadyLeader).failedLeaders == 2)
        #expect(record(after: [(.running, 180), (.failed, 0)], .unreadyLeader).failedLeaders == 1)
        #expect(record(after: [(.running, 0)], .unreadyLeader).failedLeaders == 1)
        #expect(record(after: [(.failed, 0)], .transfer).failedLeaders == 0)
    }

    @Test("a host must prove itself anew when it leads again, is replaced, or an epoch is missed")
    func forgotten() {
        var hosts = ThreeHosts()
        hosts.observe(.running)
        hosts.elect(\.b)
        func proven(after change: (inout ThreeHosts) -> Void) -> [String] {
            hosts.with(change).leader.memory.record.provenHosts.map(\.name)
        }
        #expect(proven { $0.elect(\.c) } == ["a"])
        #expect(proven { $0.elect(\.a) } == [])
        #expect(
            proven {
                $0.a = HostReport("d")
                $0.elect(\.c)
            } == []
        )
        #expect(
            proven {
                $0.leader.memory.begin(
                    epoch: 4,
                    leader: $0.c.id,
                    origin: .failover,
                    in: $0.placement
                )
            } == []
        )
    }

    @Test("a heartbeat of another leader says nothing about this one")
    func otherLeader() {
        var hosts = ThreeHosts()
        hosts.leader.memory.observe(JobState(.failed), on: hosts.b.id, at: .zero)
        #expect(hosts.leader.memory.record.outcome == nil)
    }

    @Test("a hand-over before a reboot is no failure")
    func shutdown() {
        #expect(
            JobMemory.Origin(reason: MoveReason(text: "unready: this host is shutting down"))
                == .failover
        )
        #expect(
            JobMemory.Origin(reason: MoveReason(text: "unready: Link=eth0: no carrier"))
                == .unreadyLeader
        )
    }
}
