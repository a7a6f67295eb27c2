// SPDX-License-Identifier: Apache-2.0

import Systemd
import Control
import Election
import Linux
import Paxos

extension Node {
    func finishTurn() {
        // Programs that wait for a new leader need not also wait for the reports about its job.
        tellWaitingPrograms()
        job.stepIfDue(at: .now())
        reportIgnoredLines()
        storeOutlived()
        storeLeaveRequest()
        releaseEndedLocks(at: .now())
        reportDisk(at: .now())
        let now = Instant.now()
        if publisher.refreshAt(lease) <= now { writeFiles(at: now) }
        publishCurrentMembers(at: now)
        for notice in network.dueNotices(at: now) { warn(notice) }
        if let due = reporter.successorDue, due <= now {
            reporter.successorDue = nil
            log(Event.unsure.priority, Event.unsure.message(on: me), Event.unsure.fields)
        }
        checkForMissingDisk(at: now)
        if let notice = joinNotice(at: now) { warn(notice) }
        if lifetime.isRestarting, replica.mayRestart(at: now) { lifetime.end(with: .success) }
        tellWaitingPrograms()
    }

    private func tellWaitingPrograms() {
        guard reporter.hasNewAnswer else { return }
        reporter.hasNewAnswer = false
        control?.answerChanged()
    }
}
