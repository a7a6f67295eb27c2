// SPDX-License-Identifier: Apache-2.0

import ElectTypes
import Election
import JobRules
import Paxos

extension World {
    /// Called when a leader steps down. Nothing may be left that outlasts a kill.
    func killsEndTheJob(_ host: Int) {
        require(
            hosts[host].machine[JobSetup.mount].isDown,
            host,
            "a leader steps down with a mount"
        )
    }

    /// Gates, list and markers change in the order that the guard and a hand-over rely on.
    func unitsKeepTheirOrder(before action: Supervisor.Action, on host: Int) {
        let machine = hosts[host].machine
        switch action {
        case .list(nil):
            let isOver = setup.set.leader.units.allSatisfy { !machine[$0].runs }
            require(isOver, host, "the list goes before its units")
            let isPromoted = machine.files.markers[JobSetup.promotion]?.isFinishedStart == true
            // A failed demotion cannot abort a stop of electd-switch.
            let isPlanned =
                machine.seen.hold == .letGo && machine.seen.lease != nil
                && !machine.seen.isSwitchTerminating
            let isSameEpoch =
                machine.seen.environments[.leader] == machine.files.environments[.leader]
            require(
                !(machine.isPrimary && isPromoted && isPlanned && isSameEpoch),
                host,
                "a failed demotion is ignored"
            )
        case .open(let side):
            guard side == .follower || machine.files.opening != nil else { return }
            require(machine.files.gates.isEmpty, host, "both gates are open")
            for unit in [JobSetup.service, JobSetup.timed, JobSetup.follower]
            where machine[unit].hasProcesses {
                let isCurrent = machine.environments[unit] == machine.files.environments[side]
                require(isCurrent, host, "\(unit) runs for another leader")
            }
        default: break
        }
    }

    func require(_ holds: Bool, _ host: Int, _ otherwise: String) {
        if !holds { violate("unitsKeepTheirOrder", "on \(hosts[host].node), \(otherwise)") }
    }
}

extension Marker {
    fileprivate var isFinishedStart: Bool { if case .finished = self { true } else { false } }
}
