// SPDX-License-Identifier: Apache-2.0

import ElectTypes
import Election
import Paxos
import RecordFormat

// The end of a world of the profile `passing`.
extension World {
    typealias Wrong = GlobalHistory.Wrong
}

extension Plan {
    /// The text that `PlanFile` reads.
    package var fileText: String {
        var text = """
            profile \(profile)
            faults\(faults.map { " \($0)" }.joined())
            keeps-majority \(keepsMajority ? 1 : 0)
            safety-ms \(safety / 1_000_000)
            spares \(spares)
            copies \(copies)
            delay-ns \(delay.lowerBound) \(delay.upperBound)
            sync-ns \(sync.lowerBound) \(sync.upperBound)
            loss-ppm \(lossPPM)
            duplication-ppm \(duplicationPPM)
            clock-ppm \(clockPPM)
            lease-ms \(settings.leaseMilliseconds)
            heartbeat-ms \(settings.heartbeatMilliseconds)
            drift-ppm \(settings.driftPPM)
            down-after-ms \(settings.downAfterMilliseconds)
            max-voters \(settings.maxVoters)
            room-bytes \(limits.decreeSizeBudget)
            new-names \(limits.pendingJoinsMax)
            strangers \(limits.nonMemberPeersMax)
            place-kept-ms \(limits.nameReservationTime.millisecondsUp)
            # role, priority, and the length of each label

            """
        for member in ordinary {
            let lengths = member.labels.map { " \($0.value.utf8.count)" }.joined()
            text += "founder \(member.role) \(member.priority)\(lengths)\n"
        }
        for feature in jobFeatures { text += "job \(feature)\n" }
        if !links.isEmpty { text += "# host, bits per second, and bytes in the queue\n" }
        for link in links {
            let name = link.isUplink ? "uplink" : "downlink"
            text += "\(name) \(link.host + 1) \(link.bitsPerSecond) \(link.queueBytes)\n"
        }
        return text
    }
}
