// SPDX-License-Identifier: Apache-2.0

import Election
import JobHost
import JobRules
import Paxos

// The main loop of electd-switch: it observes the host, lets the `Supervisor` decide, and acts. Once
// there is nothing left to do, it reports to the daemon and sleeps.

extension World {
    /// If the supervisor still has actions after so many steps in a row, it would never stop.
    private static let supervisorStepsMax = 20
    /// The longest sleep while the supervisor waits for a unit, and at other times.
    private static let busyPollInterval = TimeSpan.milliseconds(10)
    private static let idlePollInterval = TimeSpan.milliseconds(250)

    /// Starts electd-switch if it was dead, and runs its loop until it sleeps or a fault interrupts it.
    mutating func runSwitch(on host: Int) {
        let runtime = hosts[host].jobRuntime
        let electdSwitch = runtime.electdSwitch
        if electdSwitch.supervisor == nil {
            electdSwitch.start(with: jobSetup, at: now)
            runtime.systemd.acceptNewSwitch()
        }
        for _ in 0..<Self.supervisorStepsMax {
            while !electdSwitch.pendingActions.isEmpty {
                if tryInterrupt(.electdSwitch, on: host, by: .halfAction) { return }
                perform(electdSwitch.pendingActions.removeFirst(), on: host)
                if runtime[.electdSwitch].isDead { return }
            }
            updateObservation(on: host)
            let time = localTime(on: host)
            let actions = electdSwitch.supervisor?.step(electdSwitch.observation, at: time) ?? []
            if actions.isEmpty { return reportAndSleep(on: host) }
            electdSwitch.pendingActions = actions
            // The decision to open the gate is checked now, because a stall may delay the action.
            for case .open(.leader) in actions { jobsStayOff(on: host) }
        }
        violate(.hostsComeToRest, "the supervisor of \(hosts[host].node) never rests")
    }

    /// The files of electd-switch, and the file in which systemd names the promotion's invocation.
    func readSwitchState(on host: Int) -> SwitchState {
        var state = hosts[host].jobRuntime.files.switchState
        let start = hosts[host].jobRuntime.systemd[JobSetup.promotion].lastStart
        state.fence = jobSetup.units.fence
        state.invocations[JobSetup.promotion] = start.isOver ? nil : start.id
        return state
    }

    /// Reads the files, the units, the daemon's replies and the lease. While systemd does not answer,
    /// the previous states of the units are kept.
    private mutating func updateObservation(on host: Int) {
        let runtime = hosts[host].jobRuntime
        let electdSwitch = runtime.electdSwitch
        electdSwitch.observation.files = readSwitchState(on: host)
        electdSwitch.observation.isCurrent = isSystemdResponsive(on: host)
        if electdSwitch.observation.isCurrent {
            electdSwitch.observation.set = unitSet(of: host)
            electdSwitch.observation.units = runtime.systemd.readUnits()
        }
        switch readHoldUpdates(on: host).last?.state {
        case nil: break
        case .held: electdSwitch.observation.hold = .held
        case .lost: electdSwitch.observation.hold = .lost
        case .letGo: electdSwitch.observation.hold = .letGo
        }
        let lease = leaseTimes(on: host)
        electdSwitch.observation.stopRequest = runtime.files.stopRequest
        electdSwitch.observation.isJobAllowed = runtime.files.block == nil
        electdSwitch.observation.lease = lease
        electdSwitch.observation.environments = environments(on: host, lease: lease)
    }

    /// Stands for the units' environment files, which change with the epoch or with the leader.
    private func environments(on host: Int, lease: LeaseTimes?) -> [Side: String] {
        if let lease { return [.leader: "\(lease.epoch)"] }
        let page = hosts[host].page
        guard page.standing == .follower, localTime(on: host) < page.validUntil,
            let decree = page.decree
        else { return [:] }
        return [.follower: decree.leader.name]
    }

    /// Reports to the daemon, and sleeps until the next poll, or until the job must be stopped or
    /// killed if that is earlier. electd-switch exits if it cannot write its report.
    private mutating func reportAndSleep(on host: Int) {
        let electdSwitch = hosts[host].jobRuntime.electdSwitch
        let time = localTime(on: host)
        reportReadiness(on: host)
        guard writeUnitReport(on: host) else {
            return kill(.electdSwitch, on: host, for: Self.processRestartDelay)
        }
        let isBusy = electdSwitch.supervisor?.isPolling == true
        var deadline = time + (isBusy ? Self.busyPollInterval : Self.idlePollInterval)
        if let lease = electdSwitch.observation.lease {
            deadline = min(deadline, time < lease.stopAt ? lease.stopAt : lease.killAt)
        }
        sleep(.electdSwitch, on: host, until: deadline)
    }
}
