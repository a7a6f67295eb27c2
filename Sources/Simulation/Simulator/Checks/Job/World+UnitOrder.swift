// SPDX-License-Identifier: Apache-2.0

import ElectTypes
import Election
import JobRules
import Paxos

// The guard and a hand-over rely on the order in which electd-switch changes three kinds of its
// files: the gates that let units start, the list of running units, and a marker for each
// promotion. All checks in this file report the property `unitsKeepTheirOrder`.

extension World {
    /// Checks that an action of electd-switch is safe now. Must be called before each action.
    func unitsKeepTheirOrder(before action: Supervisor.Action, on host: Int) {
        switch action {
        case .list(nil): checkBeforeRemovingList(on: host)
        case .open(let side): checkBeforeOpeningGate(of: side, on: host)
        default: break
        }
    }

    /// A promotion starts only after its marker exists, because after a crash the marker tells the
    /// next process of electd-switch that the promotion must be undone.
    func checkMarkerBeforePromotion(on host: Int) {
        let marker = hosts[host].jobRuntime.files.switchState.markers[JobSetup.promotion]
        if marker == nil { violateUnitOrder(on: host, "a promotion starts without a marker") }
    }

    /// A leader steps down only without a mount, because it leaves its units to be killed, and
    /// killing does not end a mount.
    func checkUnitsBeforeStepDown(on host: Int) {
        guard !hosts[host].jobRuntime.systemd[JobSetup.mount].isDown else { return }
        violateUnitOrder(on: host, "a leader steps down with a mount")
    }

    /// Removing the list tells the daemon that the job has ended, so no unit may still run. In a
    /// planned hand-over, a promotion must also have been undone.
    private func checkBeforeRemovingList(on host: Int) {
        let runtime = hosts[host].jobRuntime
        let observation = runtime.electdSwitch.observation
        if jobSetup.units.leader.units.contains(where: { runtime.systemd[$0].runs }) {
            violateUnitOrder(on: host, "the list goes before its units")
        }
        guard runtime.systemd.isPrimary,
            runtime.files.switchState.markers[JobSetup.promotion]?.hasSucceeded == true
        else { return }
        // A failed demotion must abort a planned hand-over, but cannot abort a stop of
        // electd-switch.
        let isPlannedHandover =
            observation.hold == .letGo && observation.lease != nil
            && !observation.isSwitchTerminating
        // The leader's environment file names the epoch in which the units were started.
        let isSameEpoch =
            observation.environments[.leader] == runtime.files.switchState.environments[.leader]
        if isPlannedHandover, isSameEpoch {
            violateUnitOrder(on: host, "a failed demotion is ignored")
        }
    }

    /// A gate opens only while both are closed, and no service still runs for an earlier leader.
    private func checkBeforeOpeningGate(of side: Side, on host: Int) {
        let state = hosts[host].jobRuntime.files.switchState
        let systemd = hosts[host].jobRuntime.systemd
        // If the guard has removed the file `opening`, the leader's gate does not open after all.
        guard side == .follower || state.opening != nil else { return }
        if !state.gates.isEmpty { violateUnitOrder(on: host, "both gates are open") }
        let services = [JobSetup.service, JobSetup.timedService, JobSetup.followerService]
        for unit in services
        where systemd[unit].hasProcesses && systemd.environments[unit] != state.environments[side] {
            violateUnitOrder(on: host, "\(unit) runs for another leader")
        }
    }

    private func violateUnitOrder(on host: Int, _ detail: String) {
        violate(.unitsKeepTheirOrder, "on \(hosts[host].node), \(detail)")
    }
}
