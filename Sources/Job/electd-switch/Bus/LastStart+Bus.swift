// SPDX-License-Identifier: Apache-2.0

import ElectTypes
import Glibc
import JobRules
import SystemdBus

extension LastStart {
    static let properties: Set = [
        "InvocationID", "ActiveState", "SubState", "Result", "ExecMainStartTimestampMonotonic",
        "ExecStop", "ExecStopPost", "SuccessExitStatus", "ExecReload",
        "InactiveExitTimestampMonotonic", "ActiveEnterTimestampMonotonic",
        "InactiveEnterTimestampMonotonic", "StateChangeTimestampMonotonic",
    ]

    /// Works out from systemd's `properties` how far a promotion unit has got with its start (the
    /// promotion) and its stop (the demotion); see org.freedesktop.systemd1(5).
    init(_ values: [String: BusValue]) {
        func value(_ name: String) -> BusValue { values[name] ?? .list([]) }
        func time(_ name: String) -> UInt64 { value("\(name)TimestampMonotonic").number }
        func hasSucceeded(_ command: BusValue) -> Bool {
            let ignoresFailure = command[2].number == 1
            let code = command[8]
            let status = command[9]
            return code.number == CLD_EXITED
                && (status.number == 0 || ignoresFailure
                    || value("SuccessExitStatus")[0].list.contains(status))
        }

        self.init()
        id = value("InvocationID").list.map { UInt8(truncatingIfNeeded: $0.number) }.hex
        hasBegun = value("ExecMainStartTimestampMonotonic").number != 0
        isComplete = SubState(value("SubState").text) == .exited
        isOver = ActiveState(value("ActiveState").text).isDown
        // The demotion has succeeded if the last command of each list has, because systemd skips
        // the rest after a failure. `Result` is not enough: it can be `success` after an
        // interrupted start or reload, for which no stop command runs.
        let last = ["ExecStop", "ExecStopPost"].compactMap { value($0).list.last }
        isUndone =
            id.isEmpty
            || (last.allSatisfy(hasSucceeded) && UnitResult(value("Result").text) != .timeout)
        // A daemon-reload erases the statuses of commands, but keeps `Result` and these times. They
        // rule out an interrupted start, and a failure that `systemctl reset-failed` has cleared.
        let wasActive: Bool = time("ActiveEnter") > 0 && time("ActiveEnter") >= time("InactiveExit")
        let wasReset: Bool = time("StateChange") > time("InactiveEnter")
        let wasReloading: Bool = value("ExecReload").list.contains { $0[8].number == CLD_KILLED }
        hasStoppedCleanly =
            ActiveState(value("ActiveState").text) == .inactive
            && UnitResult(value("Result").text) == .success && wasActive && !wasReset
            && !wasReloading
    }
}
