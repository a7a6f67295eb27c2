// SPDX-License-Identifier: Apache-2.0

import ElectTypes
import Election
import JobRules
import Paxos

// The gates, the list of units and the markers of promotions change in the order that the guard and a
// hand-over rely on. All checks in this file report the property `unitsKeepTheirOrder`.

extension World {
    /// Must be called before each action of electd-switch.
    func unitsKeepTheirOrder(before action: Supervisor.Action, on host: Int) {
        switch action {
        case .list(nil): checkBeforeRemovingList(on: host)
        case .open(let side): checkBeforeOpeningGate(of: side, on: host)
        default: break
        }
    }

    /// The marker tells a successor of electd-switch that the promotion must be undone.
    func checkMarkerBeforePromotion(on host: Int) {
        let marker = hosts[host].jobRuntime.files.switchState.markers[JobSetup.promotion]
        if marker == nil { violateUnitOrder(on: host, "a promotion starts without a marker") }
    }

    /// A leader that steps down leaves its units to be killed, and a mount would outlast that.
    func checkUnitsBeforeStepDown(on host: Int) {
        guard !hosts[host].jobRuntime.systemd[JobSetup.mount].isDown else { return }
        violateUnitOrder(on: host, "a leader steps down with a mount")
    }

    /// Removing the list tells the daemon that the job has ended.
    private func checkBeforeRemovingList(on host: Int) {
        let runtime = hosts[host].jobRuntime
        let observation = runtime.electdSwitch.observation
        if jobSetup.units.leader.units.contains(where: { runtime.systemd[$0].runs }) {
            violateUnitOrder(on: host, "the list goes before its units")
        }
        guard runtime.systemd.isPrimary,
            case .finished = runtime.files.switchState.markers[JobSetup.promotion]
        else { return }
        // A failed demotion must abort a planned hand-over, but cannot abort a stop of electd-switch.
        let isPlannedHandover =
            observation.hold == .letGo && observation.lease != nil
            && !observation.isSwitchTerminating
        let isSameEpoch =
            observation.environments[.leader] == runtime.files.switchState.environments[.leader]
        if isPlannedHandover, isSameEpoch {
            violateUnitOrder(on: host, "a failed demotion is ignored")
        }
    }

    private func checkBeforeOpeningGate(of side: Side, on host: Int) {
        let state = hosts[host].jobRuntime.files.switchState
        let systemd = hosts[host].jobRuntime.systemd
        // If the guard has removed the prepared file, the leader's gate does not open after all.
        guard side == .follower || state.opening != nil else { return }
        if !state.gates.isEmpty { violateUnitOrder(on: host, "both gates are open") }
        for unit in [JobSetup.service, JobSetup.timedService, JobSetup.followerService]
        where systemd[unit].hasProcesses && systemd.environments[unit] != state.environments[side] {
            violateUnitOrder(on: host, "\(unit) runs for another leader")
        }
    }

    private func violateUnitOrder(on host: Int, _ detail: String) {
        violate(.unitsKeepTheirOrder, "on \(hosts[host].node), \(detail)")
    }
}
