// SPDX-License-Identifier: Apache-2.0

import Glibc
import Jobs
import Systemd

extension UnitState.Details {
    static let properties: Set = [
        "ConditionTimestampMonotonic", "InactiveExitTimestampMonotonic",
        "ActiveEnterTimestampMonotonic", "ActiveExitTimestampMonotonic",
        "StateChangeTimestampMonotonic", "Result", "NRestarts", "ExecMainCode", "ExecMainStatus",
        "RestartPreventExitStatus", "ExecReload", "ConditionResult", "AssertResult",
    ]

    /// - Parameter values: the `properties`, as in org.freedesktop.systemd1(5).
    init(_ values: [String: BusValue]) {
        func value(_ name: String) -> BusValue { values[name] ?? .list([]) }
        func time(_ name: String) -> UInt64 { value("\(name)TimestampMonotonic").number }
        let (code, status) = (value("ExecMainCode").number, value("ExecMainStatus"))

        self.init()
        // systemd 257 checks no condition at an automatic restart.
        triedAt = max(time("Condition"), time("InactiveExit"))
        leftAt = time("ActiveExit")
        if time("Condition") > time("InactiveExit") {
            if value("AssertResult").number == 0 { refusal = .assertion }
            if value("ConditionResult").number == 0 { refusal = .condition }
        }
        restarts = value("NRestarts").number
        result = values["Result"]?.text ?? result
        hasExitedCleanly =
            result == "exit-code" && code == CLD_EXITED && status.number == 0 && triedAt < leftAt
        isRestartPrevented =
            code != 0
            && value("RestartPreventExitStatus")[code == CLD_EXITED ? 0 : 1].list.contains(status)
        // Only a reload, or the end of the last process, changes the state of an active service.
        hadProcesses =
            time("StateChange") > time("ActiveEnter")
            && value("ExecReload").list.allSatisfy { $0[4].number < time("ActiveEnter") }
    }
}
