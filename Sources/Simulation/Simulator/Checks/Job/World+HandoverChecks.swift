// SPDX-License-Identifier: Apache-2.0

import ElectTypes
import Election
import JobRules
import Paxos

// In a planned hand-over or a stop of the daemon, the job must end before the next leader can start
// it.

extension World {
    /// How long electd-switch or the guard may take to close the gate after a request to stop.
    private static let timeToCloseGate = TimeSpan.seconds(1)

    /// A leader releases the voters only when its job has ended and any virtual IP that it has left
    /// behind has expired. Must be called whenever the job's rules allow that release.
    func handOverWaitsForJob(on host: Int) {
        guard leads(host) else { return }
        if hasAbandonedVirtualIP(host) {
            violate(.handOverWaitsForJob, "\(hosts[host].node) does not wait for its virtual IP")
        }
        // With `HoldLimit=0`, a command is killed without waiting, and needs a moment to die.
        guard runsJob(host), jobSetup.usesUnits || jobSetup.holdLimit > .zero else { return }
        violate(
            .handOverWaitsForJob,
            "\(hosts[host].node) may release the voters, and runs the job"
        )
    }

    /// When a leader stops waiting for its units, because it aborts a hand-over, steps down or
    /// exits, their gate has at least been closed. The check applies only if the responsible
    /// process has had time to close it.
    func handOverReachesUnits(on host: Int) {
        let runtime = hosts[host].jobRuntime
        let isDaemonStopping = hosts[host].process?.isStopping == true
        // Closing the gate is the task of electd-switch, and that of the guard in its absence.
        let isUpToGuard =
            runtime.files.stopRequest == .unattended
            || (isDaemonStopping && runtime[.electdSwitch].isDead)
        let responsible = runtime[isUpToGuard ? .guardian : .electdSwitch]
        let couldActSince = max(
            jobHistory.stopRequestChangedAt,
            responsible.absentUntil,
            runtime[.systemd].absentUntil,
            runtime.files.fullUntil
        )
        let canAct = !responsible.isDead && responsible.wakesAt != nil
        guard leads(host), runtime.files.isLeaderGateOpen, canAct else { return }
        guard now > couldActSince + Self.timeToCloseGate else { return }
        violate(
            .handOverReachesUnits,
            "\(hosts[host].node) has waited for units behind an open gate"
        )
    }

    /// A stopping daemon that has given up on its units drops its lease at once, because each
    /// renewal would delay the next leader.
    func stopGivesUpLease(on host: Int) {
        guard let process = hosts[host].process, !process.isFrozen, leads(host) else { return }
        violate(.stopGivesUpLease, "\(hosts[host].node) has given up on its units, and still leads")
    }
}
