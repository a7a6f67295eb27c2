// SPDX-License-Identifier: Apache-2.0

import CommandSupport
import Control
import ElectTypes
import Election
import JobTypes

extension TimingReply {
    /// Examines how late the lease renewals were. Returns nil if this host has not led in the last
    /// day.
    func examineRenewals(stopGuard: TimeSpan?) -> Examination? {
        guard let job, let delay = job.delay else { return nil }
        let late = roundedText(nanoseconds: delay)
        let tolerance = roundedText(nanoseconds: job.silence)
        var findings: [Problem] = []
        // This is only a remark, because the cause may have been temporary, such as the reboot of a
        // switch.
        if delay > job.silence / 2 {
            findings.addRemark(
                .lateRenewal,
                "within the last day, a lease renewal was \(late) late; "
                    + "the job is stopped whenever a delay exceeds the outage tolerance of \(tolerance)",
                remedy: longerLease(for: delay, stopGuard: stopGuard).map {
                    "if only this host stalls, look for a lack of processor time or a bad link, and "
                        + "\(command: "electctl drain") it meanwhile; if all hosts do, run "
                        + "\(command: "electctl set lease=\($0.timeSpan)"), but a failover then takes about as long"
                }
                    ?? "find out why this host or its network stalls, because no lease is long enough to "
                    + "cover that"
            )
        }
        let summary = "renewed up to \(late) late; the outage tolerance is \(tolerance)"
        return Examination("lease", summary: summary, findings)
    }

    /// The lease to recommend: the shortest round value that tolerates twice the delay.
    private func longerLease(for delay: UInt64, stopGuard: TimeSpan?) -> TimeSpan? {
        JobMargin.roundLeases.first { longer in
            let margin = JobMargin(
                lease: longer,
                heartbeat: .milliseconds(heartbeat),
                JobEnd.Warning(stopGuard: stopGuard)
            )
            return longer.millisecondsUp > lease && UInt64(margin.silence / 2) >= delay
        }
    }
}
