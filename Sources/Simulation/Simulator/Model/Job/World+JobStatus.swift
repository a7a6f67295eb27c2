// SPDX-License-Identifier: Apache-2.0

import Election
import JobHost
import JobRules
import Paxos

// Whether and where the job runs, as seen from outside all hosts.

extension World {
    /// Whether any part of the job is active on the host, even if it is only starting or stopping.
    /// Without `Fence=`, electd promises nothing about a primary whose demotion fails or is late.
    func runsJob(_ host: Int) -> Bool {
        guard jobSetup.usesUnits else { return hosts[host].jobRuntime.program.isCommandRunning }
        let systemd = hosts[host].jobRuntime.systemd
        let runsService = systemd[JobSetup.service].hasProcesses && !systemd.runsOnlyStopCommand
        return runsService || systemd[JobSetup.timedService].hasProcesses
            || (systemd.isPrimary && jobSetup.hasFence)
    }

    /// Whether all of the job works on the host, and has not been asked to stop.
    func isJobUp(_ host: Int) -> Bool {
        let runtime = hosts[host].jobRuntime
        guard jobSetup.usesUnits else {
            return runtime.program.isCommandRunning && runtime.program.exitsAt == nil
        }
        return runtime.files.isLeaderGateOpen && runtime.systemd[JobSetup.service].hasProcesses
            && unitSet(of: host).leader.members.allSatisfy { runtime.systemd[$0].active == .active }
    }

    /// Whether the host's daemon has a reason to call the host unready.
    func hasUnreadyReason(_ host: Int) -> Bool {
        hosts[host].process?.job.control.readiness.reasons.isEmpty == false
    }

    /// The hosts that may lead, do not stay down, and have the job's command or service, even if it
    /// is broken there.
    var possibleLeaders: [Host] {
        hosts.filter { host in
            let canRunJob = hasService(host.index) || !jobSetup.usesUnits
            let mayLead = history.newest?.state.member(host.node)?.mayLead == true
            return !host.staysDown && canRunJob && mayLead
        }
    }

    /// The possible leaders on which the job would work.
    var healthyCandidates: [Host] { possibleLeaders.filter { $0.jobRuntime.defect == nil } }
}
