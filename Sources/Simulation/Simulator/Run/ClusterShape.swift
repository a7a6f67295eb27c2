// SPDX-License-Identifier: Apache-2.0

package import Election
import Paxos

/// The network and the disks of an operator's cluster. `electsim shape` simulates such a cluster before
/// it is installed, to find out how long a failover takes and which lease suits it.
package struct ClusterShape: Sendable {
    package var memberCount: Int
    package var roundTrip: TimeSpan
    package var syncTime: TimeSpan
    package var lossPPM: Int
    package var lease: TimeSpan
    package var heartbeat: TimeSpan
    /// How long each network outage of the leader lasts in `watchJob`.
    package var outage = TimeSpan.zero
    /// How many followers are down in `watchJob`.
    package var downCount = 0

    /// The error of an ordinary quartz clock.
    private static let clockPPM: Int64 = 100

    package init(
        memberCount: Int,
        roundTrip: TimeSpan,
        syncTime: TimeSpan,
        lossPPM: Int,
        lease: TimeSpan
    ) {
        self.memberCount = memberCount
        self.roundTrip = roundTrip
        self.syncTime = syncTime
        self.lossPPM = lossPPM
        self.lease = lease
        heartbeat = Setting.defaultHeartbeat(forLease: lease)
    }

    /// What `electctl timing` would promise for this cluster.
    package var margin: JobMargin {
        JobMargin(lease: lease, heartbeat: heartbeat, roundTrip: roundTrip)
    }

    /// A world with a job, no faults but lost packets, and no end of its own.
    var plan: Plan {
        // Each packet or sync is up to a tenth faster than the operator has said.
        func withJitter(_ span: TimeSpan) -> ClosedRange<TimeSpan> {
            let longest = max(span, .microseconds(1))
            return longest * 9 / 10...longest
        }
        // An odd seed gives the world a job; see `Plan.hasJobs`.
        var plan = Plan(seed: 1, profile: .calm, faults: lossPPM > 0 ? [.loss] : [])
        plan.founderEntries = Array(repeating: MemberEntry(id: .nobody), count: memberCount)
        plan.settings = Settings(
            leaseMilliseconds: SettingValue.duration(lease),
            heartbeatMilliseconds: SettingValue.duration(heartbeat)
        )
        plan.packetDelay = withJitter(roundTrip / 2)
        plan.syncTime = withJitter(syncTime)
        plan.lossPPM = lossPPM
        plan.clockPPM = Self.clockPPM
        plan.faultDuration = .forever
        return plan
    }
}
