// SPDX-License-Identifier: Apache-2.0

import ElectTypes
import JobRules
import JobTypes
import Testing

@testable import electd_switch

@Suite("the result of a demotion whose status a daemon-reload has erased")
struct LastStartTests {
    /// - Parameter changes: How the unit differs from one that has started and stopped normally.
    private func hasStoppedCleanly(_ changes: String = "", events: [String] = []) -> Bool? {
        var systemd = ScriptedSystemd()
        systemd.read("get electd-leader.target Wants=[a.service]".words)
        systemd.read("get a.service Type=oneshot RemainAfterExit=true ExecStop=[demote]".words)
        for state in events { systemd.read("unit a.service ActiveState=\(state)".words) }
        let times = "InactiveExit@1 ActiveEnter@2 InactiveEnter@5 StateChange@5"
        systemd.read("get a.service ActiveState=inactive Result=success \(times) \(changes)".words)
        systemd.read("list a.service=inactive/dead".words)
        systemd.turn(SwitchState(), at: .zero)
        return systemd.tracker.states["a.service"]?.lastStart.hasStoppedCleanly
    }

    @Test("a unit that was active, and has stopped without a failure, is demoted")
    func clean() {
        #expect(hasStoppedCleanly() == true)
        #expect(hasStoppedCleanly(events: ["reloading", "active", "deactivating"]) == true)
    }

    @Test(
        "a failure, an interrupted start and reset-failed prove no demotion",
        arguments: ["ActiveState=failed Result=exit-code", "InactiveExit@3", "StateChange@6"]
    )
    func unproved(changes: String) { #expect(hasStoppedCleanly(changes) == false) }

    @Test("a stop that interrupts the unit's own reload skips the demotion")
    func interruptedReload() {
        #expect(hasStoppedCleanly(events: ["reloading", "deactivating"]) == false)
    }
}
