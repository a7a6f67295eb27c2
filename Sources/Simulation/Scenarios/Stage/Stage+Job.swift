// SPDX-License-Identifier: Apache-2.0

import Election
import JobTypes
import Paxos
import Placement

// The job of a story. There are no processes here: the units of a leader always run, and programs end
// when the script says so.

extension Stage {
    /// Changes what the host says about its job, and tells its replica.
    func updateJob(_ host: Host, _ change: (inout LocalJob) -> Void) {
        change(&host.job)
        step(host, .asked(.report(host.job)))
    }

    func reportUnits(of host: Host) {
        updateJob(host) { job in
            job.hasJob = host.hasJob == true
            job.units = host.units
        }
    }

    /// Lets the job react to a step of the replica: its state may change, or a hand-over may concern it.
    func letJobReact(on host: Host) {
        if let kind = jobState(on: host), kind != host.job.state?.kind {
            updateJob(host) { $0.state = JobState(kind) }
        }
        noteHandover(on: host)
    }

    /// Notes whether the replica asks the programs that hold its leadership to end. A change is
    /// logged only while they still hold it.
    private func noteHandover(on host: Host) {
        let isAsked = host.isHeld && host.replica?.handsOver == true
        guard isAsked != host.isAskedToLetGo else { return }
        host.isAskedToLetGo = isAsked
        if host.isHeld {
            log(host, .otherEvent, isAsked ? "asks its programs to end" : "calls the hand-over off")
        }
    }

    /// The state of the job on this host; nil if the host is down, or reports nothing about a job.
    private func jobState(on host: Host) -> JobState.Kind? {
        guard let hasJob = host.hasJob, let replica = host.replica else { return nil }
        let lacksService = host.job.hasJob && replica.placement.lacksServiceHere
        if host.isHeld || (hasJob && !lacksService) { return .running }
        // `absent` means that the cluster has a job which this host cannot run.
        return replica.jobExists ? .absent : JobState.Kind.none
    }
}
