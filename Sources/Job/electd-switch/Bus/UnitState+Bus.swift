// SPDX-License-Identifier: Apache-2.0

import ElectTypes
import Glibc
import JobRules
import SystemdBus

extension UnitState.Details {
    static let properties: Set = [
        "ConditionTimestampMonotonic", "InactiveExitTimestampMonotonic",
        "ActiveEnterTimestampMonotonic", "ActiveExitTimestampMonotonic",
        "StateChangeTimestampMonotonic", "Result", "NRestarts", "ExecMainCode", "ExecMainStatus",
        "RestartPreventExitStatus", "ExecReload", "ConditionResult", "AssertResult",
        "InactiveEnterTimestampMonotonic", "ExecMainStartTimestampMonotonic",
        "ExecMainExitTimestampMonotonic",
    ]

    /// Reads the reply to `PropertyQuery.currentRun`.
    init(currentRun values: [String: BusValue]) {
        func value(_ property: PropertyQuery.Property) -> BusValue {
            values[property.rawValue] ?? .list([])
        }

        self.init()
        restarts = value(.restarts).number
        startAttemptedAt = value(.startAttemptedAt).number
        leftAt = value(.leftAt).number
        listenAddresses = Set(
            value(.listenAddresses).list.map { $0.texts.flatMap(\.words).joined(separator: ":") }
        )
    }

    /// Works out from the `properties` when and why the unit last stopped; see
    /// org.freedesktop.systemd1(5).
    init(endedRun values: [String: BusValue]) {
        func value(_ name: String) -> BusValue { values[name] ?? .list([]) }
        func time(_ name: String) -> UInt64 { value("\(name)TimestampMonotonic").number }
        let code = value("ExecMainCode").number
        let status = value("ExecMainStatus")

        self.init()
        // The time of the condition check alone would miss some start attempts, because systemd 257
        // checks no conditions at an automatic restart.
        startAttemptedAt = max(time("Condition"), time("InactiveExit"))
        leftAt = time("ActiveExit")
        downAt = time("InactiveEnter")
        if time("Condition") > time("InactiveExit") {
            if value("AssertResult").number == 0 { refusal = .assertion }
            if value("ConditionResult").number == 0 { refusal = .condition }
        }
        restarts = value("NRestarts").number
        result = values["Result"].map { UnitResult($0.text) } ?? result
        if result == .execCondition { refusal = .condition }
        let exitedAt = time("ExecMainExit")
        let wasActive = time("Condition") < leftAt
        if exitedAt > time("Condition") {
            let isClean =
                result == .success || (result == .exitCode && status.number == 0 && wasActive)
            mainExit = code != CLD_EXITED ? .signal : isClean ? .clean : .failure
            let runTime = TimeSpan.microseconds(exitedAt - min(exitedAt, time("ExecMainStart")))
            hasCompletedRun =
                result == .success && mainExit == .clean && runTime >= JobTimeout.steadyRun
        }
        if [.watchdog, .oomKill, .startLimitHit].contains(result) {
            hasEndedItself = true
        } else if wasActive {
            hasEndedItself = time("ActiveEnter") < exitedAt && exitedAt <= leftAt
        } else {
            // SIGTERM during a start is not the unit's own failure: a stop job sends that signal.
            hasEndedItself =
                result != .success && !(mainExit == .signal && status.number == SIGTERM)
        }
        isRestartPrevented =
            code != 0
            && value("RestartPreventExitStatus")[code == CLD_EXITED ? 0 : 1].list.contains(status)
        // An active service changes its state only when it reloads or its last process ends. A
        // change without a reload therefore shows that the service has had processes.
        hadProcesses =
            time("StateChange") > time("ActiveEnter")
            && value("ExecReload").list.allSatisfy { $0[4].number < time("ActiveEnter") }
    }
}
