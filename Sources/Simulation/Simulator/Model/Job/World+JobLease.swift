// SPDX-License-Identifier: Apache-2.0

import Election
import JobHost
import JobRules
import JobTypes
import Paxos

// The lease page as the job's processes see it. They work out from the page when the job must end.

extension World {
    /// Tells the job's rules and processes about a page, and must be called before it is published.
    /// As in the daemon, a renewal counts as a write even if the contents of the page stay the
    /// same.
    mutating func announceToJob(_ page: Page, on host: Int) {
        guard plan.hasJobs, let process = hosts[host].process else { return }
        let files = hosts[host].jobRuntime.files
        let previous = hosts[host].page
        if page.standing != .leader {
            process.job.control.withdraw()
        } else if page != previous || process.renewedAt > files.leaseRenewedAt {
            files.pageWrittenAt = localTime(on: host)
            files.leaseRenewedAt = process.renewedAt
        }
        // A renewal needs no wake-up, because the readers read the page again at their deadline.
        if page.standing != previous.standing || page.validUntil < previous.validUntil {
            for reader in [jobSetup.holder, .guardian] { wake(reader, on: host) }
        }
    }

    /// The lease of this host as its page shows it, even if it has expired.
    func leaseOnPage(of host: Int) -> JobControl.Lease? {
        let page = hosts[host].page
        guard page.standing == .leader, let epoch = page.decree?.epoch else { return nil }
        let writtenAt = hosts[host].jobRuntime.files.pageWrittenAt
        return JobControl.Lease(epoch: epoch, writtenAt: writtenAt, validUntil: page.validUntil)
    }

    /// When the job must be stopped and killed according to the page; nil without a lease.
    func leaseTimes(on host: Int) -> LeaseTimes? {
        guard let lease = leaseOnPage(of: host) else { return nil }
        let end = JobEnd(writtenAt: lease.writtenAt, validUntil: lease.validUntil)
        return LeaseTimes(end, epoch: lease.epoch, at: localTime(on: host))
    }
}
